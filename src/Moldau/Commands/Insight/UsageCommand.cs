using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Declarative;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Usage;
using Moldau.Output;

namespace Moldau.Commands.Insight;

/// <summary><c>moldau usage</c>.</summary>
internal static class UsageCommand
{
    private static readonly Argument<string?> Name = new("TEAM")
    {
        Description = "Only the topics of this team, or with this prefix.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<bool> Topics = new("--topics") { Description = "List each topic instead of the teams and prefixes." };

    private static readonly Option<bool> Unused = new("--unused")
    {
        Description = "List only the topics that nobody has written or read for the time of --idle.",
    };

    private static readonly Option<string?> Idle = new("--idle")
    {
        Description = "The time after which a topic counts as unused, such as 12h or 30d. Default: 7d.",
        HelpName = "TIME",
    };

    public static Command Create() =>
        Session
            .SetAction(
                Session.AddOptions(
                    new Command("usage", "Show what each team and topic uses, and which topics nobody uses.") { Name, Topics, Unused, Idle }
                ),
                RunAsync
            )
            .WithExamples("moldau usage", "moldau usage billing --topics", "moldau usage --unused --idle 30d");

    private static async Task<int> RunAsync(Session session)
    {
        TimeSpan idle = IdleOf(session.Parsed.GetValue(Idle));
        ClusterUsage usage = await ClusterUsage.ReadAsync(
            session,
            await session.Admin.Topics.ListAsync(session.Cancellation),
            session.Timeout
        );
        IReadOnlyList<UsageGroup> groups = usage.Groups(session.Parsed.GetValue(Name));
        UsedTopic[] topics = [.. groups.SelectMany(static each => each.Topics)];
        UsedTopic[] unused = Array.FindAll(topics, each => usage.IsUnused(each, idle));
        UsedTopic[] listed = session.Parsed.GetValue(Unused) ? unused : topics;
        if (session.Json)
            JsonText.Write(ToJson(usage, groups, listed, idle));
        else if (session.Parsed.GetValue(Topics) || session.Parsed.GetValue(Unused))
            ListingOf(usage, listed, idle).Write(json: false, ifEmpty: "There are no such topics that you may see.");
        else
            WriteGroups(usage, groups, unused, idle);
        if (!session.Json && UsageText.Undecided(usage, topics, idle) is { } undecided)
            Console.Error.WriteLine(undecided);
        foreach (string gap in usage.Gaps)
            Terminal.Warning(gap);
        return ExitCode.Success;
    }

    private static TimeSpan IdleOf(string? text)
    {
        if (text is null)
            return ClusterUsage.UsualIdleTime;
        return Amounts.TryParseDuration(text, out long ms) && ms > 0
            ? TimeArgument.Period("--idle", ms, TimeSpan.FromMilliseconds(1), "milliseconds")
            : throw new UsageException($"--idle {text}: expected a time with its unit, such as 90m, 12h or 30d");
    }

    private static void WriteGroups(ClusterUsage usage, IReadOnlyList<UsageGroup> groups, UsedTopic[] unused, TimeSpan idle)
    {
        var listing = new Listing(
            new("Team", "team"),
            new("Prefix", "prefix"),
            new("Topics", "topics", true),
            new("Unused", "unused", true),
            new("Partitions", "partitions", true),
            new("Disk", "disk", true),
            new("Tier", "tier", true),
            new("In/s", "in", true),
            new("Out/s", "out", true),
            new("Policy: partitions", "policyPartitions"),
            new("Policy: bytes", "policyBytes")
        );
        foreach (UsageGroup group in groups)
            listing.Add(
                group.Team,
                group.Prefix,
                group.Topics.Count,
                group.Topics.Count(each => usage.IsUnused(each, idle)),
                group.Partitions,
                ByteSize.Text(group.DiskBytes),
                ByteSize.Text(group.TierBytes),
                ByteSize.Text(group.InPerSecond),
                ByteSize.Text(group.OutPerSecond),
                UsageText.PartitionsOf(group),
                UsageText.BytesOf(group)
            );
        listing.Write(json: false, ifEmpty: "There are no such topics that you may see.");
        if (unused.Length > 0)
            Console.Error.WriteLine(
                $"Nobody has written or read {Operations.Diagnosing.Phrases.List(unused.Select(static each => each.Name))} for "
                    + $"{Numbers.Duration((long)idle.TotalSeconds)}. --unused lists them."
            );
    }

    private static Listing ListingOf(ClusterUsage usage, UsedTopic[] topics, TimeSpan idle)
    {
        var listing = new Listing(
            new("Topic", "name"),
            new("Team", "team"),
            new("Partitions", "partitions", true),
            new("Disk", "disk", true),
            new("Tier", "tier", true),
            new("In/s", "in", true),
            new("Out/s", "out", true),
            new("Last write", "written"),
            new("Last read", "read"),
            new("Unused", "unused")
        );
        foreach (UsedTopic topic in topics)
            listing.Add(
                topic.Name,
                topic.Team,
                topic.Partitions,
                (topic.HasAllSizes ? "" : "at least ") + ByteSize.Text(topic.DiskBytes),
                ByteSize.Text(topic.TierBytes),
                ByteSize.Text(topic.InPerSecond),
                ByteSize.Text(topic.OutPerSecond),
                UsageText.LastUse(topic, topic.WrittenMs, usage.NowMs),
                UsageText.LastUse(topic, topic.ReadMs, usage.NowMs),
                usage.IsUnused(topic, idle)
            );
        return listing;
    }

    private static JsonObject ToJson(ClusterUsage usage, IReadOnlyList<UsageGroup> groups, UsedTopic[] topics, TimeSpan idle) =>
        new()
        {
            ["nowMs"] = usage.NowMs,
            ["idleMs"] = (long)idle.TotalMilliseconds,
            ["groups"] = JsonArrays.Of(groups, ToJson),
            ["topics"] = JsonArrays.Of(topics, each => ToJson(each, usage.IsUnused(each, idle))),
            ["gaps"] = JsonArrays.Of(usage.Gaps, static gap => JsonValue.Create(gap)),
        };

    private static JsonObject ToJson(UsageGroup group) =>
        new()
        {
            ["team"] = group.Team,
            ["prefix"] = group.Prefix,
            ["topics"] = group.Topics.Count,
            ["partitions"] = group.Partitions,
            ["diskBytes"] = group.DiskBytes,
            ["tierBytes"] = group.TierBytes,
            ["bytesInPerSecond"] = group.InPerSecond,
            ["bytesOutPerSecond"] = group.OutPerSecond,
            ["policy"] = group.Policy is { } policy
                ? new JsonObject
                {
                    ["partitions"] = policy.Partitions,
                    ["maxPartitions"] = policy.MaxPartitions,
                    ["reservedBytes"] = policy.ReservedBytes,
                    ["maxBytes"] = policy.MaxBytes,
                }
                : null,
        };

    private static JsonObject ToJson(UsedTopic topic, bool isUnused) =>
        new()
        {
            ["name"] = topic.Name,
            ["team"] = topic.Team,
            ["policy"] = topic.Policy,
            ["partitions"] = topic.Partitions,
            ["diskBytes"] = topic.DiskBytes,
            ["hasAllSizes"] = topic.HasAllSizes,
            ["tierBytes"] = topic.TierBytes,
            ["bytesInPerSecond"] = topic.InPerSecond,
            ["bytesOutPerSecond"] = topic.OutPerSecond,
            ["bytesIn"] = topic.BytesIn,
            ["bytesOut"] = topic.BytesOut,
            ["lastWriteMs"] = topic.WrittenMs,
            ["lastReadMs"] = topic.ReadMs,
            ["knownSinceMs"] = topic.KnownSinceMs,
            ["unused"] = isUnused,
        };
}
