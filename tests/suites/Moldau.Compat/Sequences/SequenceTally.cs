using Moldau.Protocol;

namespace Moldau.Compat.Sequences;

/// <summary>Counts how the sequences of one kind have ended, and reports progress and differences at once. Thread-safe.</summary>
internal sealed class SequenceTally(string kind, ITestOutputHelper? output)
{
    private const int ProgressEvery = 1_000;
    private readonly Lock gate = new();
    private readonly List<string> differences = [];
    private readonly SortedDictionary<ApiKey, int> endedEarly = [];
    private int sequences,
        repeated;
    private long agreements;

    /// <summary>Returns the unexplained differences.</summary>
    public string[] Differences()
    {
        lock (gate)
            return [.. differences];
    }

    /// <summary>Counts the last attempt of a sequence.</summary>
    public void Count(int seed, SequenceRun run, string? difference, bool isRepeated)
    {
        lock (gate)
        {
            sequences++;
            agreements += run.Agreements;
            repeated += isRepeated ? 1 : 0;
            if (run.KnownDifferenceAt is { } api)
                endedEarly[api] = endedEarly.GetValueOrDefault(api) + 1;
            if (difference is not null)
            {
                differences.Add($"sequence {seed}:\n{difference}");
                output?.WriteLine($"{kind} {differences[^1]}");
            }

            if (sequences % ProgressEvery == 0)
                output?.WriteLine($"so far {Summary()}");
        }
    }

    public void WriteSummary()
    {
        lock (gate)
            output?.WriteLine(Summary());
    }

    private string Summary()
    {
        string apis = string.Join(", ", endedEarly.Select(static entry => $"{entry.Key} {entry.Value}"));
        return $"{sequences} sequences of {kind}: {agreements} equal answers; {endedEarly.Values.Sum()} ended at a known difference"
            + (apis.Length > 0 ? $" ({apis})" : "")
            + $", {differences.Count} at an unexplained one, {repeated} were repeated";
    }
}
