using System.CommandLine;
using System.CommandLine.Help;
using System.Text;
using Moldau.Commands;

namespace Moldau.Cli.Tests.Manual;

/// <summary>Checks the reference of commands against the command tree. With MOLDAU_WRITE_DOCS=1 the test updates the page.</summary>
public sealed class CommandPageTests
{
    private const string Head = "| command | purpose |\n|---|---|\n";

    private static readonly Command[] Commands = [.. Below(CommandTree.Root)];

    /// <summary>The options of all commands that connect to a cluster, which the page explains once.</summary>
    private static readonly Option[] Common = [.. CommandTree.Root.Subcommands.Single(static each => each.Name == "topic").Options];

    [Fact]
    public Task The_reference_of_commands_is_up_to_date()
    {
        var page = new StringBuilder();
        foreach (Command command in CommandTree.Root.Subcommands.Where(static each => !each.Hidden))
            page.Append($"| [{command.Name}](#moldau-{command.Name}) | {Text(command.Description)} |\n");
        page.Append("\n## Common options\n").Append(Table([.. CommandTree.Root.Options.Concat(Common).Where(IsShown).Select(RowOf)]));
        foreach (Command command in Commands)
            page.Append(SectionOf(command));
        return GeneratedTable.CheckAsync("docs/reference/commands.md", Head, page.ToString(), typeof(CommandPageTests));
    }

    private static string SectionOf(Command command)
    {
        string[] common = [.. command.Options.Where(Common.Contains).Select(static option => $"`{option.Name}`")];
        IReadOnlyList<string> examples = HelpExamples.Of(command);
        return $"\n{(command.Parents.Contains(CommandTree.Root) ? "##" : "###")} {PathOf(command)}\n\n{Text(command.Description)}\n"
            + Table([.. command.Arguments.Where(IsShown).Select(RowOf), .. command.Options.Except(Common).Where(IsShown).Select(RowOf)])
            + (common.Length == 0 ? "" : $"\n[Common options](#common-options): {string.Join(", ", common)}.\n")
            + (examples.Count == 0 ? "" : $"\n```\n{string.Join('\n', examples)}\n```\n");
    }

    private static IEnumerable<Command> Below(Command parent) =>
        parent.Subcommands.Where(static each => !each.Hidden).SelectMany(static each => Below(each).Prepend(each));

    private static string PathOf(Command command) =>
        command is RootCommand ? "moldau" : $"{PathOf(command.Parents.OfType<Command>().First())} {command.Name}";

    private static bool IsShown(Symbol symbol) => symbol is { Hidden: false } and not (HelpOption or VersionOption);

    private static string Table(string[] rows) =>
        rows.Length == 0 ? "" : $"\n| argument or option | meaning |\n|---|---|\n{string.Concat(rows)}";

    private static string RowOf(Argument argument)
    {
        string name = argument.Name + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
        return Row(argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name, argument.Description);
    }

    private static string RowOf(Option option)
    {
        bool isFlag = option.ValueType == typeof(bool) || option.Arity.MaximumNumberOfValues == 0;
        string names = string.Join(", ", option.Aliases.Order(StringComparer.Ordinal).Prepend(option.Name)),
            byDefault = !isFlag && option.HasDefaultValue && option.GetDefaultValue() is IConvertible value ? $" Default: {value}." : "";
        return Row(
            isFlag ? names : $"{names} {option.HelpName ?? "VALUE"}",
            (option.Required ? "Required. " : "") + option.Description + byDefault
        );
    }

    private static string Row(string name, string? meaning) => $"| `{name.Replace("|", "\\|")}` | {Text(meaning)} |\n";

    // Some defaults are folders of the user who asks.
    private static string Text(string? help) =>
        GeneratedTable.Escape(
            (help ?? "")
                .Replace(FolderOf(Environment.SpecialFolder.LocalApplicationData), "~/.local/share/")
                .Replace(FolderOf(Environment.SpecialFolder.ApplicationData), "~/.config/")
        );

    private static string FolderOf(Environment.SpecialFolder folder) =>
        Environment.GetFolderPath(folder, Environment.SpecialFolderOption.DoNotVerify) + Path.DirectorySeparatorChar;
}
