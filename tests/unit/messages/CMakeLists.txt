kiwi_test(messages_test
  SOURCES
    allocation_counter.cpp
    codec_hostile_test.cpp
    codec_test.cpp
    frame_reader_test.cpp
    key_slot_test.cpp
    parse_address_test.cpp
    resp_inline_test.cpp
    resp_parser_fuzz_test.cpp
    resp_parser_test.cpp
    resp_writer_test.cpp
    samples.cpp
    stage_times_test.cpp
    tracing_test.cpp
  LINK kiwi::messages)
