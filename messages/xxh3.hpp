#pragma once

// xxHash, for sources that hash long inputs. On x86-64 the library's plain functions use SSE2 only; its
// dispatcher gives the same names to functions that use the widest vectors of this CPU. The results are
// equal.

#include <xxhash.h>

#if defined(__x86_64__) && __has_include(<xxh_x86dispatch.h>)
#include <xxh_x86dispatch.h>
#endif
