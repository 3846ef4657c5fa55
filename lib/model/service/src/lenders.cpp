#include "model/lenders.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "base/strings.h"

namespace swarm::model {
namespace {

constexpr std::size_t kMostLenders = 100;
constexpr std::array<std::pair<std::string_view, bool Lender::*>, 2> kLenderFlags = {
    {{"ro", &Lender::read_only}, {"fills", &Lender::fills}}};

Status AddLenders(const Workload& borrower, const option::Option<std::string_view>& label,
                  std::vector<Lender>* out) {
  const auto invalid = [&label](std::string_view why) {
    return Status(Code::kInvalidArgument, fmt::format("label {}: {}", label.key, why));
  };
  for (const std::string& entry : base::SplitNonEmpty(borrower.Value(label), ",")) {
    const std::vector<std::string> words = base::Split(entry, ':');
    if (borrower.stack().empty())
      return invalid("only the services of a stack can mount each other's volumes");
    if (words[0].empty()) return invalid("write SERVICE or SERVICE:ro");
    if (out->size() == kMostLenders)
      return invalid(fmt::format("name at most {} services", kMostLenders));
    Lender& lender =
        out->emplace_back(Lender{.service = words[0], .optional = &label == &option::kStepOf});
    for (std::size_t i = 1; i < words.size(); ++i) {
      const auto flag = std::ranges::find(kLenderFlags, words[i], [](auto f) { return f.first; });
      if (flag == kLenderFlags.end()) return invalid("write SERVICE or SERVICE:ro");
      lender.*flag->second = true;
    }
  }
  return Status::Ok();
}

}  // namespace

Result<std::vector<Lender>> LendersOf(const Workload& borrower) {
  std::vector<Lender> out;
  SWARM_RETURN_IF_ERROR(AddLenders(borrower, option::kVolumesFrom, &out));
  SWARM_RETURN_IF_ERROR(AddLenders(borrower, option::kStepOf, &out));
  return out;
}

std::string FormatLenders(const std::vector<Lender>& lenders) {
  std::string out;
  for (const Lender& lender : lenders) {
    out.append(out.empty() ? "" : ",").append(lender.service);
    for (const auto& [word, member] : kLenderFlags) {
      if (lender.*member) out.append(":").append(word);
    }
  }
  return out;
}

}  // namespace swarm::model
