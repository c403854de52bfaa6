using System.CommandLine;
using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Groups;

/// <summary>
/// Finds the offsets to which <c>moldau group reset</c> sets a group: a position in the log, a distance from the committed offsets, or the
/// offsets of another group or in a file. They are kept within the log, with a warning.
/// </summary>
/// <param name="session">The command's session.</param>
/// <param name="group">The group.</param>
/// <param name="committed">Its offsets; -1 for partitions without one.</param>
internal sealed class NewOffsets(Session session, string group, Dictionary<TopicPartition, long> committed)
{
    public static readonly Option<string?> To = new("--to")
    {
        Description = $"The new position: {OffsetArgument.Syntax}.",
        HelpName = "POSITION",
    };
    public static readonly Option<string?> By = new("--by")
    {
        Description = "Move the committed offsets by N records: back if N is negative.",
        HelpName = "N",
    };
    public static readonly Option<string?> FromGroup = new("--from-group")
    {
        Description = "Copy the committed offsets of another group.",
        HelpName = "GROUP",
    };
    public static readonly Option<string?> FromFile = new("--from-file")
    {
        Description = "Read the offsets from a CSV file, as 'moldau group export' and 'kafka-consumer-groups.sh --export' write it.",
        HelpName = "FILE",
    };

    // Far beyond any log, and small enough to be added to an offset.
    private const long DistanceMax = long.MaxValue / 2;

    private const int NamedPartitionsMax = 10;

    /// <summary>Checks that one of the options is given.</summary>
    /// <exception cref="UsageException">There is none, or several.</exception>
    public static void Check(ParseResult parsed)
    {
        Option[] options = [To, By, FromGroup, FromFile];
        if (options.Count(option => parsed.GetResult(option) is { Implicit: false }) != 1)
            throw new UsageException($"expected one of {string.Join(", ", options.Select(static option => option.Name))}");
    }

    /// <summary>Returns the offsets.</summary>
    /// <param name="selected">The partitions; null for all partitions that have an offset.</param>
    /// <exception cref="UsageException">There are no offsets, or one lies beyond the end of its partition.</exception>
    /// <exception cref="KafkaException">A partition does not exist or has no leader.</exception>
    public async Task<List<CommittedOffset>> FindAsync(IReadOnlyList<TopicPartition>? selected)
    {
        ParseResult parsed = session.Parsed;
        if (parsed.GetValue(By) is { } text)
        {
            long distance = ParseDistance(text);
            return await WithinLogAsync(Wanted(committed, selected, group), offset => offset + distance);
        }

        if (parsed.GetValue(FromGroup) is { } other)
        {
            GroupPositions source = await GroupPositions.OpenAsync(session, other);
            IReadOnlyList<CommittedOffset> offsets = await (selected is null ? source.ReadAsync() : source.ReadVisibleAsync());
            return await WithinLogAsync(
                Wanted(offsets.ToDictionary(static each => each.Partition, static each => each.Offset), selected, other)
            );
        }

        if (parsed.GetValue(FromFile) is { } path)
            return await WithinLogAsync(Wanted(OffsetTable.Read(path, group, Terminal.Warning), selected, group));
        OffsetArgument position = OffsetArgument.Parse("--to", parsed.GetValue(To)!, session.Time);
        IReadOnlyCollection<TopicPartition> partitions = selected ?? [.. committed.Keys];
        if (partitions.Count == 0)
            throw new UsageException($"group '{group}' has no committed offsets: select partitions with --topic");
        position = await position.OrMillisecondsAsync(session, partitions);
        if (position.ExplainTimestamp("--to") is { } reading)
            session.Check.Note(reading);
        if (position.FindFutureWarning("--to", session.Time) is { } future)
            Terminal.Warning(future);
        List<CommittedOffset> found = await LogOffsets.OfAsync(session, "--to", partitions, position);
        WarnOfReplaced(found, each => position.Offset ?? each.Offset);
        return found;
    }

    private static void WarnOfReplaced(List<CommittedOffset> offsets, Func<CommittedOffset, long> wanted)
    {
        CommittedOffset[] replaced = [.. offsets.Where(each => each.Offset != wanted(each))];
        foreach (CommittedOffset each in replaced.Take(NamedPartitionsMax))
            Terminal.Warning(
                $"{each.Partition}: offset {wanted(each)} is {(wanted(each) > each.Offset ? "beyond the end" : "before the beginning")} of the log, so the new offset is {each.Offset}"
            );
        if (replaced.Length > NamedPartitionsMax)
            Terminal.Warning($"further partitions with an offset outside their log: {replaced.Length - NamedPartitionsMax}");
    }

    private static long ParseDistance(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long distance)
            ? Math.Clamp(distance, -DistanceMax, DistanceMax)
            : throw new UsageException($"--by {text}: expected a number of records, such as -100. For a time, use --to -1h30m");

    private static Dictionary<TopicPartition, long> Wanted(
        Dictionary<TopicPartition, long> offsets,
        IReadOnlyList<TopicPartition>? selected,
        string source
    )
    {
        TopicPartition[] missing = [.. (selected ?? []).Where(partition => offsets.GetValueOrDefault(partition, -1) < 0)];
        if (missing.Length > 0)
            throw new UsageException($"group '{source}' has no offset for {missing[0]}");
        Dictionary<TopicPartition, long> wanted = (selected ?? [.. offsets.Keys])
            .Distinct()
            .Where(partition => offsets[partition] >= 0)
            .ToDictionary(static partition => partition, partition => offsets[partition]);
        return wanted.Count > 0 ? wanted : throw new UsageException($"group '{source}' has no committed offsets");
    }

    private async Task<List<CommittedOffset>> WithinLogAsync(Dictionary<TopicPartition, long> offsets, Func<long, long>? change = null)
    {
        Dictionary<TopicPartition, long> first = await LogOffsets.ListAsync(session, offsets.Keys, OffsetSpec.Earliest),
            last = await LogOffsets.ListAsync(session, offsets.Keys, OffsetSpec.Latest);
        long WantedIn(TopicPartition partition) => change?.Invoke(offsets[partition]) ?? offsets[partition];
        List<CommittedOffset> found =
        [
            .. offsets.Keys.Select(each => new CommittedOffset(
                each,
                Math.Clamp(WantedIn(each), first[each], Math.Max(first[each], last[each]))
            )),
        ];
        WarnOfReplaced(found, each => WantedIn(each.Partition));
        return found;
    }
}
