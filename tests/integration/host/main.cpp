// embedded_host DIR ID REDISPORT RAFTPORT [ID REDISPORT RAFTPORT]...
//
// Runs a Node on loopback; the further triples are its initial cluster. Answers each line of standard input
// with one line, and stops at its end:
//
//   propose WORD...   query WORD...   add ID REDISPORT RAFTPORT   join REDISPORT   transfer ID   lua CODE

#include <caf/io/middleman.hpp>
#include <iostream>
#include <iterator>
#include <kiwi/node.hpp>
#include <kiwi/redis_commands.hpp>
#include <lua5.1/lua.hpp>
#include <sstream>

namespace {

using Words = std::vector<std::string>;

std::uint16_t port_of(const std::string& word) { return static_cast<std::uint16_t>(std::stoul(word)); }

kiwi::Member member_at(const Words& words, std::size_t first) {
  return {kiwi::NodeId(std::stoull(words.at(first))),
          {"127.0.0.1", port_of(words.at(first + 1)), port_of(words.at(first + 2))}};
}

std::string text_of(const kiwi::Accepted&) { return "accepted"; }
std::string text_of(const kiwi::ClientResponse& response) {
  const auto& reply = response.reply;
  return reply.type == kiwi::Reply::Type::integer ? std::to_string(reply.integer) : reply.text.str();
}

std::string run_own_lua(const std::string& expression) {
  auto* lua = luaL_newstate();
  luaL_openlibs(lua);
  const bool failed = luaL_dostring(lua, ("return tostring(" + expression + ")").c_str());
  std::string result = std::string(failed ? "error: " : "") + lua_tostring(lua, -1);
  lua_close(lua);
  return result;
}

std::string answer(caf::actor_system& system, const kiwi::Node& node, const Words& words) {
  const auto ask = [&](auto request) {
    const auto response = node.call(std::move(request));
    return response ? text_of(*response) : "error: " + system.render(response.error());
  };
  const auto& verb = words.at(0);
  if (verb == "add")
    return ask(kiwi::AddMember{member_at(words, 1)});
  if (verb == "join")
    return ask(kiwi::Join{{{"127.0.0.1", port_of(words.at(1))}}});
  if (verb == "transfer")
    return ask(kiwi::TransferLeadership{kiwi::NodeId(std::stoull(words.at(1)))});
  if (verb == "lua")
    return run_own_lua(words.at(1));
  const auto command =
      kiwi::make_command(std::vector<std::string_view>(words.begin() + 1, words.end())).value();
  return verb == "propose" ? ask(kiwi::Propose{command}) : ask(kiwi::Query{command});
}

int run(const Words& arguments) {
  caf::actor_system_config config;
  config.load<caf::io::middleman>();
  config.set("scheduler.policy", caf::atom("sharing"));
  kiwi::register_errors(config);
  caf::actor_system system(config);

  kiwi::NodeOptions options;
  options.dir = arguments.at(0);
  options.id = member_at(arguments, 1).id;
  options.address = member_at(arguments, 1).address;
  for (std::size_t i = 4; i < arguments.size(); i += 3)
    options.initial_cluster.push_back(member_at(arguments, i));
  options.election_timeout_ms = 2000;
  options.request_timeout_ms = 30'000;
  const auto node = kiwi::Node::open(system, options);
  std::cout << (node ? "open" : system.render(node.error())) << '\n';
  for (std::string line; node && std::getline(std::cin, line);) {  // which flushes std::cout
    std::istringstream in(line);
    std::cout << answer(system, *node, Words(std::istream_iterator<std::string>(in), {})) << '\n';
  }
  return node && !node->stop() ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) try {
  return run({argv + 1, argv + argc});
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 2;
}
