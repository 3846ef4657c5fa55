#include "fields.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <system_error>

#include "base/strings.h"

namespace swarm::cron {
namespace {

// Digits only: no sign, no space.
std::optional<unsigned> Number(std::string_view text) {
  unsigned value = 0;
  const char* end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc() || stopped != end) return std::nullopt;
  return value;
}

class FieldParser {
 public:
  FieldParser(const Field& field, std::string_view text) : field_(field), text_(text) {}

  Result<std::uint64_t> Parse() const {
    std::uint64_t out = 0;
    std::string_view rest = text_;
    for (;;) {
      const std::size_t comma = rest.find(',');
      SWARM_ASSIGN_OR_RETURN(const std::uint64_t item, Item(rest.substr(0, comma)));
      out |= item;
      if (comma == std::string_view::npos) return out;
      rest.remove_prefix(comma + 1);
    }
  }

 private:
  struct Range {
    unsigned first;
    unsigned last;
  };

  Status FieldError(const std::string& why) const {
    return {Code::kInvalidArgument,
            std::string(field_.name) + " \"" + std::string(text_) + "\": " + why};
  }

  Result<std::uint64_t> Item(std::string_view item) const {
    const std::size_t slash = item.find('/');
    const std::string_view values = item.substr(0, slash);
    SWARM_ASSIGN_OR_RETURN(const Range range, ValuesOf(values));
    unsigned step = 1;
    if (slash != std::string_view::npos) {
      if (values != "*" && !values.contains('-')) {
        return FieldError("a step needs a range, such as " + std::string(values) + "-" +
                          std::to_string(field_.last) + std::string(item.substr(slash)));
      }
      const std::optional<unsigned> read = Number(item.substr(slash + 1));
      if (!read || *read == 0 || *read > field_.last) {
        return FieldError("a step is a number from 1 to " + std::to_string(field_.last));
      }
      step = *read;
    }
    std::uint64_t out = 0;
    for (unsigned value = range.first; value <= range.last; value += step) {
      out |= std::uint64_t{1} << value;
    }
    return out;
  }

  Result<Range> ValuesOf(std::string_view text) const {
    // Only the day of week ends at 7. Both 0 and 7 are Sunday, so `*` stops at 6.
    if (text == "*") return Range{field_.first, field_.last == 7 ? 6 : field_.last};
    const std::size_t dash = text.find('-');
    SWARM_ASSIGN_OR_RETURN(const unsigned first, Value(text.substr(0, dash)));
    if (dash == std::string_view::npos) return Range{first, first};
    SWARM_ASSIGN_OR_RETURN(unsigned last, Value(text.substr(dash + 1)));
    // In a range such as "fri-sun", Sunday is 7.
    if (field_.last == 7 && last == 0 && first > 0) last = 7;
    if (first > last) return FieldError("a range begins with its lower value; use a list instead");
    return Range{first, last};
  }

  Result<unsigned> Value(std::string_view text) const {
    std::optional<unsigned> value = Number(text);
    if (!value && text.size() == 3) {
      const std::size_t at = field_.names.find(base::ToLower(text));
      if (at != std::string_view::npos && at % 3 == 0) {
        value = field_.first + static_cast<unsigned>(at / 3);
      }
    }
    if (value && *value >= field_.first && *value <= field_.last) return *value;
    std::string valid = "use * or numbers from " + std::to_string(field_.first) + " to " +
                        std::to_string(field_.last);
    if (!field_.names.empty()) {
      valid += ", or names from " + std::string(field_.names.substr(0, 3)) + " to " +
               std::string(field_.names.substr(field_.names.size() - 3));
    }
    return FieldError(valid);
  }

  const Field& field_;
  const std::string_view text_;
};

}  // namespace

Result<std::uint64_t> ParseField(const Field& field, std::string_view text) {
  return FieldParser(field, text).Parse();
}

}  // namespace swarm::cron
