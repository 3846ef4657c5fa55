#include "access/redaction.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/task_error.h"
#include "base/foreign_texts.h"
#include "fields/secret_fields.h"
#include "gotext/gotext.h"

namespace swarm::access {
namespace {

// Values shorter than these limits occur by chance in any text.
constexpr std::size_t kShortestQuoted = 4;
constexpr std::size_t kShortestBare = 8;
constexpr std::size_t kLongestWord = 16;

bool MayBeAWord(std::string_view text) {
  const auto is_letter = [](unsigned char c) { return absl::ascii_isalpha(c); };
  return text.size() < kShortestBare ||
         (text.size() <= kLongestWord && std::ranges::all_of(text, is_letter));
}

// Finds the secret values of a message in a text.
class QuotedValues {
 public:
  QuotedValues(std::string_view text, const google::protobuf::Message& holder)
      : text_(text), holder_(holder), hidden_(text.size()) {
    for (const auto& [name, value] : fields::NamedSecretValues(holder)) {
      Mark(name, value);
      const std::string quoted = gotext::Quote(value);
      if (quoted.size() != value.size() + 2) Mark(name, quoted.substr(1, quoted.size() - 2));
      if (!value.contains('=')) continue;
      // Look for each option of mount(8) separately, because an engine reorders them.
      for (const auto part : absl::StrSplit(value, ',')) {
        const std::string option(part);
        const std::size_t equals = option.find('=');
        if (equals != std::string::npos) Mark(option.substr(0, equals), option.substr(equals + 1));
      }
    }
  }

  std::string RedactedText() const {
    std::string out;
    for (std::size_t i = 0; i < text_.size(); ++i) {
      if (!hidden_[i]) {
        out.push_back(text_[i]);
      } else if (i == 0 || !hidden_[i - 1]) {
        out.append(kHidden);
      }
    }
    return out;
  }

 private:
  // Marks the occurrences of the value for hiding. Prefixes count too, because an error may quote
  // only the beginning of a long value.
  void Mark(const std::string& name, std::string_view value) {
    if (value.empty()) return;
    const std::string_view head = value.substr(0, kShortestBare);
    for (std::size_t at = text_.find(head); at != std::string_view::npos;) {
      const std::string_view before = text_.substr(0, at);
      auto size = static_cast<std::size_t>(std::ranges::mismatch(value, text_.substr(at)).in1 -
                                           value.begin());
      // Stop at a character boundary, so that the rest stays valid UTF-8.
      while (size > 0 && size < value.size() && (value[size] & 0xc0) == 0x80) --size;
      const std::string_view found = value.substr(0, size);
      const bool named = !name.empty() && before.ends_with(name + "=");
      const bool quoted = size >= kShortestQuoted && at > 0 &&
                          std::string_view("=\"'`").find(before.back()) != std::string_view::npos;
      const bool plain = size == value.size() ? quoted || !MayBeAWord(found) : size > kLongestWord;
      const bool hide = named || (plain && !IsPublic(found));
      if (hide) std::fill_n(hidden_.begin() + static_cast<std::ptrdiff_t>(at), size, true);
      at = text_.find(head, at + std::max<std::size_t>(size, 1));
    }
  }

  // Returns whether the value also occurs in a field that viewers may see. A variable often repeats
  // the image's name or a mount's path.
  bool IsPublic(std::string_view value) {
    if (!public_bytes_) {
      const std::unique_ptr<google::protobuf::Message> shown(holder_.New());
      shown->CopyFrom(holder_);
      HideValues(shown.get());
      public_bytes_ = shown->SerializeAsString();
    }
    return public_bytes_->contains(value);
  }

  std::string_view text_;
  const google::protobuf::Message& holder_;
  std::vector<bool> hidden_;  // whether each byte of the text is hidden
  std::optional<std::string> public_bytes_;
};

}  // namespace

void HideValues(google::protobuf::Message* spec) { fields::HideSecretValues(spec, kHidden); }

std::string ErrorWithoutValuesOf(const std::string& error,
                                 const google::protobuf::Message& holder) {
  return error.empty() ? error : QuotedValues(error, holder).RedactedText();
}

std::string ErrorWithoutValues(const std::string& error,
                               const ::docker::swarmkit::v1::TaskSpec& spec,
                               const ::docker::swarmkit::v1::Driver* log_driver) {
  // SwarmKit's agent writes this error, so only its wording identifies it. The text after the ID
  // may quote the template's content, which is not in the task's spec.
  const std::size_t reason = foreign::BeginOfTemplateError(error);
  const std::string out = ErrorWithoutValuesOf(
      reason == std::string::npos ? error : error.substr(0, reason) + kHidden, spec);
  return log_driver != nullptr ? ErrorWithoutValuesOf(out, *log_driver) : out;
}

std::string ErrorWithoutValues(const std::string& error, const Task& task) {
  return ErrorWithoutValues(error, *task.spec,
                            task.extras ? task.extras->log_driver.get() : nullptr);
}

}  // namespace swarm::access
