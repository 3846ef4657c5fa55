// The text of messages, which Slack, Mattermost and Discord must all show as it is meant.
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
// How an alert has ended: `recovery`, unless its object was removed or stopped instead.
std::string HowItEnded(const View& view, const std::string& key, const std::string& recovery);

// One line for each piece of news after `heading`. What does not fit is counted.
std::string MessageText(const std::string& heading, const News& news, WallTime now = {});

}  // namespace swarm::notify
