using System.Globalization;
using System.Text.RegularExpressions;
using Moldau.Client.Producing;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Knows what has become of the jobs of a share group: from its members, its dead letters and the nodes' logs.</summary>
internal sealed partial class JobLedger
{
    private readonly Dictionary<string, (int Partition, long Offset)> jobs = [];
    private readonly Dictionary<string, string> settled = [];

    // A report covers only the jobs that were sent before it: an unclean election gives their offsets to others.
    private readonly List<(int Partition, long First, long Last, long Records, string Outcome, int Sent)> reports = [];
    private readonly List<string> needless = [];
    private readonly long[] trims = new long[2];
    private int sent;

    /// <summary>Gets whether the reports of the nodes are ignored.</summary>
    public bool IsDeaf { get; init; }

    /// <summary>Gets or sets whether all leaders know of a dead letter topic. It need not work: they have to keep rejected jobs.</summary>
    public bool HasDeadLetters { get; set; }

    /// <summary>Gets the number of jobs by outcome, after <see cref="Check"/>.</summary>
    public Dictionary<string, int> Outcomes { get; } = [];

    public string NextJob() => $"{sent++}";

    public void Written(string job, DeliveryReport report) => jobs.Add(job, (report.Partition.Partition, report.Offset));

    public void Trimmed(int partition, long start) => trims[partition] = Math.Max(trims[partition], start);

    public void Settle(string job, string outcome) => settled.TryAdd(job, outcome);

    /// <summary>Settles the jobs at a position, for a dead letter that has no value.</summary>
    public void Settle(int partition, long offset, string outcome)
    {
        foreach (string job in jobs.Where(each => each.Value == (partition, offset)).Select(static each => each.Key))
            Settle(job, outcome);
    }

    /// <summary>Takes a line of the simulation's trace.</summary>
    public void Note(string line)
    {
        if (
            IsDeaf
            || !line.Contains("says Warning: Share group", StringComparison.Ordinal)
            || Loss().Match(line) is not { Success: true } loss
        )
            return;
        string outcome =
            line.Contains("were deleted", StringComparison.Ordinal) ? "deleted"
            : line.Contains("was unset", StringComparison.Ordinal) ? "dropped"
            : "discarded";
        if (HasDeadLetters && outcome != "deleted")
            needless.Add(line);
        reports.Add(((int)Number("partition"), Number("first"), Number("last"), Number("records"), outcome, sent));

        long Number(string name) => long.Parse(loss.Groups[name].Value, CultureInfo.InvariantCulture);
    }

    /// <summary>Checks that each job has an outcome, that each report counts its jobs, and that no loss is needless.</summary>
    public void Check()
    {
        Assert.True(needless.Count == 0, $"jobs were given up although the group has a dead letter topic: {needless.FirstOrDefault()}");
        Assert.DoesNotContain(reports, report => report.Outcome == "deleted" && report.Last >= trims[report.Partition]);
        long[] left = [.. reports.Select(static report => report.Records)];
        foreach ((string job, (int partition, long offset)) in jobs.OrderBy(static each => each.Value))
        {
            if (!settled.TryGetValue(job, out string? outcome))
            {
                int number = int.Parse(job, CultureInfo.InvariantCulture);
                // The report that ends first, so that wider ones remain for later offsets.
                int index = Enumerable
                    .Range(0, reports.Count)
                    .Where(i => left[i] > 0 && reports[i].Partition == partition && reports[i].Sent > number)
                    .Where(i => reports[i].First <= offset && offset <= reports[i].Last)
                    .OrderBy(i => reports[i].Last)
                    .FirstOrDefault(-1);
                Assert.True(index >= 0, $"job {job} at offset {offset} of partition {partition} is not accounted for");
                left[index]--;
                outcome = reports[index].Outcome;
            }

            Outcomes[outcome] = Outcomes.GetValueOrDefault(outcome) + 1;
        }
    }

    [GeneratedRegex(
        @"(?<records>\d+) records? of jobs-(?<partition>\d), (from|the first at) offset (?<first>\d+) "
            + @"(to|and the last at offset) (?<last>\d+)"
    )]
    private static partial Regex Loss();
}
