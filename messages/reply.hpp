#pragma once

#include "kiwi/types/reply.hpp"
