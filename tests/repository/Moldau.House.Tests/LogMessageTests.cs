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
            .. from Match kind in CatalogEntry().Matches(Repository.Read("src/server/Moldau.Insight/Events/EventCatalog.cs"))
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

    // A template has no singular, and would say "1 records".
    [Fact]
    public void A_count_of_records_follows_its_noun() =>
        Assert.Empty(
            from file in Repository.SourceFiles("src")
            from Match message in Message().Matches(Repository.Read(file))
            where CountBeforeRecords().IsMatch(message.Groups["arguments"].Value)
            select $"{file}: {message.Groups["name"].Value}"
        );

    // A message that is renumbered, or becomes routine, would silently stop reaching the doctor.
    [Fact]
    public void Failures_that_a_node_reports_are_warnings_or_errors_of_its_log()
    {
        IEnumerable<string> warnings =
            from file in Repository.SourceFiles("src")
            from Match message in Message().Matches(Repository.Read(file))
            let arguments = message.Groups["arguments"].Value
            where Warning().IsMatch(arguments)
            select EventId().Match(arguments).Groups["id"].Value;
        string[] reported =
        [
            .. from Match list in IdList().Matches(Repository.Read("src/server/Moldau.Broker/Insight/FailureLog.cs"))
            from id in list.Groups["ids"].Value.Split(", ")
            select id,
        ];
        Assert.NotEmpty(reported);
        Assert.Empty(reported.Except(warnings));
    }

    [GeneratedRegex(@"\{(Count|Times|Records\w*)\} (\w+ )?records")]
    private static partial Regex CountBeforeRecords();

    [GeneratedRegex(@"LogLevel\.(Warning|Error)")]
    private static partial Regex Warning();

    [GeneratedRegex(@"\[(?<ids>\d[\d, ]*)\]")]
    private static partial Regex IdList();

    [GeneratedRegex(@"\[LoggerMessage\((?<arguments>.*?)partial void (?<name>\w+)", RegexOptions.Singleline)]
    private static partial Regex Message();

    [GeneratedRegex(@"(^\s*|\bEventId = |\beventId: )(?<id>\d+)")]
    private static partial Regex EventId();

    [GeneratedRegex(@"EventKind (?<name>\w+) = \w+\(\s*(?<id>\d*)")]
    private static partial Regex CatalogEntry();
}
