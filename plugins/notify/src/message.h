// Builds the text of messages, which must display correctly in Slack, Mattermost and Discord.
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "outbox.h"
#include "swarm/problems.h"

namespace swarm::notify {

// Discord refuses more than 2,000 characters, which is the smallest limit of the three.
inline constexpr std::size_t kLongestMessage = 2000;  // bytes

inline constexpr std::size_t kLongestName = 64;     // characters
inline constexpr std::size_t kLongestReason = 300;  // characters

// Returns any text as a code span of one line, which mentions nobody and contains no markup.
std::string Literal(std::string_view text, std::size_t longest = kLongestName);

Alert AlertOf(const Problem& problem);
// Returns the text for the end of an alert: `recovery`, unless the alert's object was removed or
// scaled to 0.
std::string RecoveryText(const View& view, const std::string& key, const std::string& recovery);

// Returns `heading` and one line per item of `news`. Items that do not fit are only counted.
std::string MessageText(const std::string& heading, const News& news, WallTime now = {});

}  // namespace swarm::notify
