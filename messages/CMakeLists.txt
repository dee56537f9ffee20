kiwi_library(messages
  SOURCES
    assert.cpp
    cluster_id.cpp
    apply_effects.cpp
    codec.cpp
    content_hash.cpp
    disk_room.cpp
    frame_reader.cpp
    key_slot.cpp
    membership.cpp
    otlp_endpoint.cpp
    parse_address.cpp
    percentiles.cpp
    reply.cpp
    resp_inline.cpp
    resp_parser.cpp
    resp_writer.cpp
    salted_checksum.cpp
    stage_times.cpp
    storage_error.cpp
    tracer.cpp
  LINK tl::expected cereal::cereal)
target_link_libraries(kiwi_messages PRIVATE xxHash::xxhash)
# What marks and mutants mean; for the laboratory only.
kiwi_library(fault_points SOURCES fault_points.cpp LINK tl::expected)
target_compile_definitions(kiwi_fault_points PUBLIC KIWI_FAULT_BUILD)
