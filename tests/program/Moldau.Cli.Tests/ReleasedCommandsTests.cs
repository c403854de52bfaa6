using System.CommandLine;

namespace Moldau.Cli.Tests;

/// <summary>Scripts for 0.3.0 must keep working. The list has its commands and options, without those that the upgrade notes name.</summary>
public sealed class ReleasedCommandsTests
{
    [Fact]
    public void Every_released_command_and_option_exists()
    {
        RootCommand root = CommandTree.Root;
        List<string> missing = [];
        List<Command> path = [root];
        int commands = 0;
        foreach (string line in Released())
        {
            if (line.StartsWith("moldau", StringComparison.Ordinal))
            {
                commands++;
                path = Find(root, line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..]);
                if (path.Count == 0)
                    missing.Add(line);
            }
            else if (path.Count > 0 && !Takes(path, line.Trim()))
            {
                missing.Add($"{path[^1].Name} {line.Trim()}");
            }
        }

        Assert.True(commands > 40, $"{commands} commands");
        Assert.Empty(missing);
    }

    // Parses lines such as "-b, --bootstrap <HOST:PORT,...>" or "--to <PLACE> (REQUIRED)".
    private static bool Takes(List<Command> path, string described)
    {
        string[] names =
        [
            .. described
                .Split('<')[0]
                .Replace("(REQUIRED)", "", StringComparison.Ordinal)
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
        ];
        IEnumerable<Option> options = path[^1]
            .Options.Concat(path.SkipLast(1).SelectMany(static command => command.Options).Where(static option => option.Recursive));
        Option? option = options.FirstOrDefault(option => names.All(name => name == option.Name || option.Aliases.Contains(name)));
        return option is not null && (!option.Required || described.EndsWith("(REQUIRED)", StringComparison.Ordinal));
    }

    private static List<Command> Find(Command root, string[] names)
    {
        List<Command> path = [root];
        foreach (string name in names)
        {
            if (path[^1].Subcommands.FirstOrDefault(command => command.Name == name || command.Aliases.Contains(name)) is not { } next)
                return [];
            path.Add(next);
        }

        return path;
    }

    private static string[] Released()
    {
        using Stream stream = typeof(ReleasedCommandsTests).Assembly.GetManifestResourceStream("commands.txt")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
