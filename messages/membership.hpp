#pragma once

#include "kiwi/types/membership.hpp"
