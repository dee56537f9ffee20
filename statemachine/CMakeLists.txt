kiwi_library(statemachine
  SOURCES
    state_machine.cpp
    backup/backup_folder.cpp
    backup/restore_directory.cpp
    backup/verify_data.cpp
    backup/verify_snapshots.cpp
    engine/data_format.cpp
    engine/expiry_index.cpp
    engine/key_cursor.cpp
    engine/new_table.cpp
    engine/old_generations.cpp
    engine/record_cache.cpp
    engine/write_back.cpp
    redis/digest.cpp
    redis/redis_machine_open.cpp
    transaction/key_event.cpp
    transaction/page.cpp
    transaction/transaction_effects.cpp
    transaction/collection.cpp
    transaction/tree.cpp
    types/hash.cpp
    types/member_key.cpp
    types/sorted_set.cpp
    types/stream.cpp
    types/stream_group.cpp
    types/string_value.cpp
    scripting/arena.cpp
    scripting/cmsgpack.cpp
    scripting/environment.cpp
    scripting/hooks_core.cpp
    scripting/hooks_libc.cpp
    scripting/hooks_tables.cpp
    scripting/matcher.cpp
    scripting/names.cpp
    scripting/patterns.cpp
    scripting/program.cpp
    scripting/redis_library.cpp
    scripting/replies.cpp
    scripting/sandbox.cpp
    scripting/standard_libraries.cpp
    scripting/struct.cpp
    commands/command_arguments.cpp
    commands/command_docs.cpp
    commands/command_table.cpp
    commands/connection_requests.cpp
    commands/dispatch.cpp
    commands/publish.cpp
    commands/registry.cpp
    commands/common/arguments.cpp
    commands/common/double_text.cpp
    commands/common/expiry_option.cpp
    commands/common/float_text.cpp
    commands/common/glob.cpp
    commands/common/sample.cpp
    commands/common/scan_options.cpp
    commands/common/text.cpp
    commands/common/timeout.cpp
    commands/strings/lcs.cpp
    commands/strings/strings_number.cpp
    commands/strings/strings_read.cpp
    commands/strings/strings_set.cpp
    commands/hashes/hashes_read.cpp
    commands/hashes/hashes_write.cpp
    commands/lists/list_ends.cpp
    commands/lists/lists_blocking.cpp
    commands/lists/lists_elements.cpp
    commands/lists/lists_queue.cpp
    commands/sets/integer_order.cpp
    commands/sets/set_algebra.cpp
    commands/sets/sets_combine.cpp
    commands/sets/sets_members.cpp
    commands/sorted_sets/algebra.cpp
    commands/sorted_sets/combination.cpp
    commands/sorted_sets/interval.cpp
    commands/sorted_sets/members.cpp
    commands/sorted_sets/pops.cpp
    commands/sorted_sets/ranges.cpp
    commands/sorted_sets/scores.cpp
    commands/geo/geo_text.cpp
    commands/geo/geohash.cpp
    commands/geo/positions.cpp
    commands/geo/search.cpp
    commands/geo/search_request.cpp
    commands/streams/id_text.cpp
    commands/streams/read_options.cpp
    commands/streams/read_progress.cpp
    commands/streams/stream_lookup.cpp
    commands/streams/stream_replies.cpp
    commands/streams/streams_groups.cpp
    commands/streams/streams_info.cpp
    commands/streams/streams_pending.cpp
    commands/streams/streams_read.cpp
    commands/streams/streams_write.cpp
    commands/bitmaps/bit_ranges.cpp
    commands/bitmaps/bitfield.cpp
    commands/hyperloglog/hll_estimate.cpp
    commands/hyperloglog/hll_format.cpp
    commands/hyperloglog/hyperloglog.cpp
    commands/dump/dump.cpp
    commands/dump/packed.cpp
    commands/dump/payload.cpp
    commands/dump/rdb_io.cpp
    commands/dump/read_stream.cpp
    commands/dump/read_value.cpp
    commands/dump/write_stream.cpp
    commands/dump/write_value.cpp
    commands/keys/databases.cpp
    commands/keys/keys_expire.cpp
    commands/keys/keys_read.cpp
    commands/keys/keys_write.cpp
    commands/keys/memory.cpp
    commands/keys/object.cpp
    commands/keys/scan.cpp
    commands/keys/sort.cpp
    commands/scripting/functions.cpp
    commands/scripting/invoke.cpp
    commands/scripting/scripts.cpp
  FAULT_SOURCES
    engine/overlay_undo.cpp
    redis/checkpoint.cpp
    engine/database.cpp
    engine/generation.cpp
    engine/key_memory.cpp
    engine/overlay.cpp
    redis/redis_machine.cpp
    redis/redis_machine_commands.cpp
    redis/sessions.cpp
    redis/watches.cpp
    redis/redis_machine_prompt.cpp
    redis/redis_machine_snapshots.cpp
    redis/redis_machine_write.cpp
    transaction/transaction.cpp
  LINK kiwi::messages kiwi::storage RocksDB::rocksdb-shared ISAL::isal LZF::lzf SLEEF::sleef OpenSSL::Crypto)
# Lua's behaviour is part of the format, so it lies in the library itself.
include(KiwiLua)
kiwi_lua_object(lua_object)
target_sources(kiwi_statemachine PRIVATE ${lua_object})
target_sources(kiwi_statemachine_fault PRIVATE ${lua_object})
kiwi_rename_lua_symbols(kiwi_statemachine ${lua_object})
# Replicas must round alike, whatever processor each was built for.
set_source_files_properties(commands/geo/geohash.cpp PROPERTIES COMPILE_OPTIONS -ffp-contract=off)
# One batch of a unity build for each folder: a new file does not move the others into other batches.
get_target_property(sources kiwi_statemachine_objects SOURCES)
foreach(source IN LISTS sources)
  cmake_path(GET source PARENT_PATH folder)
  string(MAKE_C_IDENTIFIER "in_${folder}" group)
  set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
endforeach()
set_target_properties(kiwi_statemachine_objects PROPERTIES UNITY_BUILD_MODE GROUP)
target_include_directories(kiwi_statemachine_objects PRIVATE ${XXHASH_INCLUDE_DIR})
