#pragma once

#include "kiwi/types/entry.hpp"
