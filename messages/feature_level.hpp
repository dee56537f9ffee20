#pragma once

#include "kiwi/types/feature_level.hpp"
