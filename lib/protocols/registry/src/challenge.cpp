#include "registry/challenge.h"

#include <algorithm>

#include "base/strings.h"

namespace swarm::registry {
namespace {

constexpr std::size_t kMaxChallengeItems = 16;  // the most challenges, and the most values in each

class Reader {
 public:
  explicit Reader(std::string_view text) : rest_(text) {}

  bool done() const { return rest_.empty(); }
  void SkipBlanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size())); }
  void SkipSeparators() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t,"), rest_.size()));
  }
  bool Take(char c) {
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  std::string Token() {
    const std::size_t end = std::min(rest_.find_first_of(" \t,=\""), rest_.size());
    std::string out(rest_.substr(0, end));
    rest_.remove_prefix(end);
    return out;
  }
  // The opening quote has already been consumed.
  std::string Quoted() {
    std::string out;
    while (!rest_.empty() && !Take('"')) {
      if (rest_.size() > 1) (void)Take('\\');
      out += rest_.front();
      rest_.remove_prefix(1);
    }
    return out;
  }

 private:
  std::string_view rest_;
};

}  // namespace

std::vector<Challenge> ParseChallenges(std::string_view header) {
  std::vector<Challenge> out;
  Reader reader(header);
  while (true) {
    reader.SkipSeparators();
    if (reader.done()) return out;
    std::string word = base::ToLower(reader.Token());
    reader.SkipBlanks();
    if (!reader.Take('=')) {
      // Skip a stray quote, and stop at any other unexpected character.
      if (word.empty() && !reader.Take('"')) return out;
      if (out.size() == kMaxChallengeItems) return out;
      if (!word.empty()) out.push_back({std::move(word), {}});
      continue;
    }
    reader.SkipBlanks();
    std::string value = reader.Take('"') ? reader.Quoted() : reader.Token();
    if (out.empty() || word.empty() || out.back().values.size() == kMaxChallengeItems) continue;
    out.back().values.emplace(std::move(word), std::move(value));
  }
}

}  // namespace swarm::registry
