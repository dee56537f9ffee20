#pragma once

#include "kiwi/types/limits.hpp"
