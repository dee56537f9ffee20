#pragma once

#include "kiwi/types/bytes.hpp"
