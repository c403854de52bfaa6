using System.CommandLine;
using Moldau.Commands;

namespace Moldau.Cli.Fixtures;

/// <summary>
/// Holds the command tree for tests that inspect it in this process. It is created once, because options are shared and creating commands
/// is not thread-safe.
/// </summary>
internal static class CommandTree
{
    public static RootCommand Root { get; } = MoldauCommands.Create([]);
}
