#include "parser.h"

#include <algorithm>
#include <utility>

#include "constants.h"
#include "gotext/gotext.h"

namespace swarm::templates {
namespace {

using Kind = Token::Kind;

class Parser : private PipelineReader {
 public:
  Parser(std::string_view text, const KnowsFunction& knows) : PipelineReader(text, knows) {
    scope().variables.Add("$");
  }

  Result<Definitions> Run() {
    std::vector<Action> root;
    while (Peek().kind != Kind::kEnd) {
      if (Peek().kind == Kind::kOpen) {
        Token open = Take();
        if (PeekNonSpace().kind == Kind::kDefine) {
          Take();
          SWARM_RETURN_IF_ERROR(Define());
          continue;
        }
        PushBack(std::move(open));
      }
      SWARM_ASSIGN_OR_RETURN(const Stop stop, TextOrAction(&root));
      if (stop != Stop::kNone) return Error("unexpected " + NameOf(stop));
    }
    SWARM_RETURN_IF_ERROR(Add(std::string(kRootName), std::move(root)));
    return std::move(definitions_);
  }

 private:
  enum class Stop { kNone, kEnd, kElse };
  static std::string NameOf(Stop stop) { return stop == Stop::kEnd ? "{{end}}" : "{{else}}"; }

  // Reads up to {{end}} or {{else}}.
  Result<Stop> Body(std::vector<Action>* out) {
    if (++depth() > kMaxDepth) return Error("blocks are nested too deeply");
    while (PeekNonSpace().kind != Kind::kEnd) {
      SWARM_ASSIGN_OR_RETURN(const Stop stop, TextOrAction(out));
      if (stop == Stop::kNone) continue;
      --depth();
      return stop;
    }
    return Error("unexpected EOF");
  }

  Result<Stop> TextOrAction(std::vector<Action>* out) {
    Token token = TakeNonSpace();
    if (token.kind == Kind::kText) {
      Action plain;
      plain.offset = token.offset;
      plain.text = text().substr(token.offset, token.text.size());
      out->push_back(std::move(plain));
      return Stop::kNone;
    }
    if (token.kind != Kind::kOpen) return Unexpected(token, "input");
    scope().action = token.offset;
    SWARM_ASSIGN_OR_RETURN(const Stop stop, ReadAction(out));
    scope().action.reset();
    return stop;
  }

  Result<Stop> ReadAction(std::vector<Action>* out) {
    Token token = TakeNonSpace();
    Action action;
    action.offset = token.offset;
    switch (token.kind) {
      case Kind::kEndWord:
        SWARM_RETURN_IF_ERROR(Expect(Kind::kClose, "end"));
        return Stop::kEnd;
      case Kind::kElse:
        // For {{else if}} and {{else with}}, the enclosing block reads the rest.
        if (PeekNonSpace().kind != Kind::kIf && Peek().kind != Kind::kWith) {
          SWARM_RETURN_IF_ERROR(Expect(Kind::kClose, "else"));
        }
        return Stop::kElse;
      case Kind::kIf:
        SWARM_RETURN_IF_ERROR(ReadControlBlock(Action::Kind::kIf, "if", &action));
        break;
      case Kind::kWith:
        SWARM_RETURN_IF_ERROR(ReadControlBlock(Action::Kind::kWith, "with", &action));
        break;
      case Kind::kRange:
        SWARM_RETURN_IF_ERROR(ReadControlBlock(Action::Kind::kRange, "range", &action));
        break;
      case Kind::kBreak:
      case Kind::kContinue:
        SWARM_RETURN_IF_ERROR(ReadBreakOrContinue(token, &action));
        break;
      case Kind::kTemplate:
        SWARM_RETURN_IF_ERROR(Call("template clause", &action));
        break;
      case Kind::kBlock:
        SWARM_RETURN_IF_ERROR(Call("block clause", &action));
        SWARM_RETURN_IF_ERROR(Definition(action.name, "block clause"));
        break;
      default:
        PushBack(std::move(token));
        action.kind = Action::Kind::kOutput;
        SWARM_ASSIGN_OR_RETURN(action.pipeline, ReadPipeline("command", Kind::kClose));
    }
    out->push_back(std::move(action));
    return Stop::kNone;
  }

  Status ReadControlBlock(Action::Kind kind, std::string_view word, Action* action) {
    action->kind = kind;
    const std::size_t known = scope().variables.size();
    const bool range = kind == Action::Kind::kRange;
    while (true) {
      Action::Branch& branch = action->branches.emplace_back();
      SWARM_ASSIGN_OR_RETURN(branch.pipeline, ReadPipeline(word, Kind::kClose));
      if (range) ++scope().ranges;
      SWARM_ASSIGN_OR_RETURN(Stop stop, Body(&branch.body));
      if (range) --scope().ranges;
      if (stop == Stop::kEnd) break;
      const Kind next = Peek().kind;
      if ((kind == Action::Kind::kIf && next == Kind::kIf) ||
          (kind == Action::Kind::kWith && next == Kind::kWith)) {
        Take();
        continue;
      }
      SWARM_ASSIGN_OR_RETURN(stop, Body(&action->otherwise));
      if (stop != Stop::kEnd) return Error("expected end; found " + NameOf(stop));
      break;
    }
    scope().variables.Shrink(known);
    return {};
  }

  Status ReadBreakOrContinue(const Token& word, Action* action) {
    const std::string name = "{{" + word.text + "}}";
    SWARM_RETURN_IF_ERROR(Expect(Kind::kClose, name));
    if (scope().ranges == 0) return Error(name + " outside {{range}}");
    action->kind = word.kind == Kind::kBreak ? Action::Kind::kBreak : Action::Kind::kContinue;
    return {};
  }

  Result<std::string> Name(std::string_view where) {
    const Token name = TakeNonSpace();
    if (name.kind != Kind::kQuoted && name.kind != Kind::kRaw) return Unexpected(name, where);
    auto read = ReadQuoted(name.text);
    if (!read.ok()) return Error(read.status().message());
    return read;
  }

  // Reads the name and the pipeline of {{template "name" pipeline}} or {{block "name" pipeline}}.
  // Only `template` may omit the pipeline.
  Status Call(std::string_view where, Action* action) {
    action->kind = Action::Kind::kTemplate;
    action->offset = PeekNonSpace().offset;
    SWARM_ASSIGN_OR_RETURN(action->name, Name(where));
    if (where.starts_with("template") && PeekNonSpace().kind == Kind::kClose) {
      Take();
      return {};
    }
    SWARM_ASSIGN_OR_RETURN(action->pipeline, ReadPipeline(where, Kind::kClose));
    return {};
  }

  Status Define() {
    SWARM_ASSIGN_OR_RETURN(const std::string name, Name("define clause"));
    SWARM_RETURN_IF_ERROR(Expect(Kind::kClose, "define clause"));
    return Definition(name, "define clause");
  }

  Status Definition(const std::string& name, std::string_view where) {
    Scope own;
    own.variables.Add("$");
    std::swap(scope(), own);
    std::vector<Action> body;
    SWARM_ASSIGN_OR_RETURN(const Stop stop, Body(&body));
    if (stop == Stop::kElse) return Error("unexpected {{else}} in " + std::string(where));
    std::swap(scope(), own);
    return Add(name, std::move(body));
  }

  // An empty definition neither replaces another definition nor conflicts with it.
  Status Add(const std::string& name, std::vector<Action> body) {
    std::vector<Action>& defined = definitions_[name];
    if (IsEmpty(defined)) {
      defined = std::move(body);
    } else if (!IsEmpty(body)) {
      return Error("template: multiple definition of template " + gotext::Quote(name));
    }
    return {};
  }
  static bool IsEmpty(const std::vector<Action>& body) {
    return std::all_of(body.begin(), body.end(), [](const Action& action) {
      return action.kind == Action::Kind::kText &&
             action.text.find_first_not_of(" \t\n\v\f\r") == action.text.npos;
    });
  }

  Definitions definitions_;
};

}  // namespace

Result<Definitions> Parse(std::string_view text, const KnowsFunction& knows) {
  return Parser(text, knows).Run();
}

}  // namespace swarm::templates
