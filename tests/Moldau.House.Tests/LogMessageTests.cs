using System.Text.RegularExpressions;

namespace Moldau.House.Tests;

/// <summary>Operators search the log of a node by event ids.</summary>
public sealed partial class LogMessageTests
{
    [Fact]
    public void Log_messages_have_unique_event_ids()
    {
        // Both kinds of listeners log the same event when they fail to accept.
        string[] ids =
        [
            .. new[] { "Broker", "Http", "Storage" }
                .SelectMany(static project => Message().Matches(Repository.Read($"src/Moldau.{project}/LogMessages.cs")))
                .DistinctBy(static match => match.Value)
                .Select(static match => match.Groups[1].Value),
            .. CatalogId()
                .Matches(Repository.Read("src/Moldau.Insight/Events/EventCatalog.cs"))
                .Select(static match => match.Groups[1].Value),
        ];
        Assert.True(ids.Length > 50);
        Assert.DoesNotContain("", ids);
        Assert.Empty(ids.GroupBy(static id => id).Where(static group => group.Count() > 1).Select(static group => group.Key));
    }

    [GeneratedRegex(@"\[LoggerMessage\(\s*(\d*).*?partial void \w+", RegexOptions.Singleline)]
    private static partial Regex Message();

    [GeneratedRegex(@"EventKind \w+ = \w+\(\s*(\d*)")]
    private static partial Regex CatalogId();
}
