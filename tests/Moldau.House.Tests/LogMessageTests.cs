using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Operators search logs by event ids, and one log can hold the messages of a node, its services and their clients.</summary>
public sealed partial class LogMessageTests
{
    [Fact]
    public void Log_messages_of_all_projects_have_unique_event_ids()
    {
        (string Id, string Name)[] messages =
        [
            .. from file in Repository.SourceFiles("src")
            from Match message in Message().Matches(Repository.Read(file))
            select (EventId().Match(message.Groups["arguments"].Value).Groups["id"].Value, $"{file}: {message.Groups["name"].Value}"),
            .. from Match kind in CatalogEntry().Matches(Repository.Read("src/Moldau.Insight/Events/EventCatalog.cs"))
            select (kind.Groups["id"].Value, $"EventCatalog: {kind.Groups["name"].Value}"),
        ];
        string[] problems =
        [
            .. from message in messages
            group message.Name by message.Id into same
            where same.Key.Length == 0 || same.Count() > 1
            select $"{(same.Key.Length == 0 ? "no literal id" : same.Key)}: {string.Join(", ", same)}",
        ];
        Assert.True(messages.Length > 300);
        Assert.True(problems.Length == 0, string.Join(Environment.NewLine, problems));
    }

    [GeneratedRegex(@"\[LoggerMessage\((?<arguments>.*?)partial void (?<name>\w+)", RegexOptions.Singleline)]
    private static partial Regex Message();

    [GeneratedRegex(@"(^\s*|\bEventId = |\beventId: )(?<id>\d+)")]
    private static partial Regex EventId();

    [GeneratedRegex(@"EventKind (?<name>\w+) = \w+\(\s*(?<id>\d*)")]
    private static partial Regex CatalogEntry();
}
