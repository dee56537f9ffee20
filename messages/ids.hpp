#pragma once

#include "kiwi/types/ids.hpp"
