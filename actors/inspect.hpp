#pragma once

#include "kiwi/types/inspect.hpp"
