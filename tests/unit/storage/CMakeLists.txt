kiwi_test(storage_log_store_test
  SOURCES log/log_store_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_custom_log_test
  SOURCES log/custom_log_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_segment_damage_test
  SOURCES log/segments/segment_damage_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_record_test
  SOURCES log/segments/record_test.cpp log/segments/entry_index_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_segment_scrub_test
  SOURCES log/segments/segment_scrub_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_crc32c_test
  SOURCES db/crc32c_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_torn_manifest_test
  SOURCES db/torn_manifest_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_zeroes_aside_test
  SOURCES fs/zeroes_aside_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_stepwise_removal_test
  SOURCES fs/stepwise_removal_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_job_pace_test
  SOURCES db/job_pace_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_verify_log_test
  SOURCES log/verify_log_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_log_power_failure_test
  SOURCES log/log_power_failure_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_log_sectors_test
  SOURCES log/log_sectors_test.cpp fs/sector_size_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_new_cluster_test
  SOURCES log/new_cluster_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_kept_table_test
  SOURCES db/kept_table_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_log_disk_fault_test
  SOURCES log/log_disk_fault_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_log_space_test
  SOURCES log/log_space_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_table_scrub_test
  SOURCES db/table_scrub_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_log_segments_test
  SOURCES log/segments/log_segments_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_sim_power_cut_test
  SOURCES testing/sim_power_cut_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_sim_data_power_cut_test
  SOURCES testing/sim_data_power_cut_test.cpp
  LINK kiwi::statemachine kiwi::storage_testing)
kiwi_test(storage_sim_fault_fs_test
  SOURCES testing/sim_fault_fs_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_sim_fault_test
  SOURCES testing/sim_fault_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_restore_power_cut_test
  SOURCES ../statemachine/backup/restore_power_cut_test.cpp
    ${PROJECT_SOURCE_DIR}/tests/unit/statemachine/machine_fixture.cpp
  LINK kiwi::statemachine kiwi::storage_testing)
kiwi_test(storage_io_error_test
  SOURCES ../statemachine/engine/io_error_test.cpp
    ${PROJECT_SOURCE_DIR}/tests/unit/statemachine/machine_fixture.cpp
  LINK kiwi::statemachine kiwi::storage_testing)
kiwi_test(storage_in_place_test
  SOURCES snapshot/in_place_test.cpp
  LINK kiwi::storage kiwi::storage_testing)
kiwi_test(storage_log_members_test
  SOURCES log/log_members_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_zeroed_ahead_test
  SOURCES fs/zeroed_ahead_test.cpp
  LINK kiwi::storage)
kiwi_test(storage_direct_wal_file_test
  SOURCES fs/direct_wal_file_test.cpp
  LINK kiwi::storage)

# The longest begin first, or one CPU would be idle at the end.
set_tests_properties(storage_log_power_failure_test storage_log_space_test PROPERTIES COST 60)
