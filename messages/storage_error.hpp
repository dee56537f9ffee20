#pragma once

#include "kiwi/types/storage_error.hpp"
