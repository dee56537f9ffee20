kiwi_test(http_test
  SOURCES
    access_test.cpp
    endpoints_test.cpp
  LINK kiwi::http)
