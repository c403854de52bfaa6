using Moldau.Client;

namespace Moldau.Mirroring.Service.Following;

/// <summary>Collects the result of one pass of a follower. Not thread-safe.</summary>
internal sealed class Findings(CopiedKind kind)
{
    // Each status has them all.
    private const int EntriesMax = 1000;

    private readonly List<NotCopied> entries = [];
    private readonly List<string> waits = [];
    private KafkaException? failure;

    /// <summary>Gets whether a part of the pass has failed.</summary>
    public bool HasFailed => failure is not null;

    /// <summary>Adds something that is left out by design.</summary>
    public void Skip(string name, string reason) => entries.Add(new NotCopied(kind, name, reason));

    /// <summary>Adds the patterns that match none of the source's names. After a typo, what was meant is not copied.</summary>
    public void SkipUnmatched(NamePatterns patterns, IEnumerable<string> names, Func<IReadOnlyList<string>, NamePatterns> parse)
    {
        foreach ((string pattern, _) in patterns.Samples.Where(each => each.Pattern != "*" && !names.Any(parse([each.Pattern]).Includes)))
            Skip(pattern, "nothing at the source matches it");
    }

    /// <summary>Adds something that needs attention.</summary>
    public void Refuse(string name, string reason) => entries.Add(new NotCopied(kind, name, reason) { IsProblem = true });

    /// <summary>Adds a reason for a promotion to wait.</summary>
    public void Wait(string reason) => waits.Add(reason);

    /// <summary>Records a failure after which the rest of the pass is still worth doing.</summary>
    public void Fail(KafkaException? cause) => failure ??= cause;

    /// <summary>Returns the result, or throws the first failure.</summary>
    public FollowerResult ToResult(int count)
    {
        if (failure is not null)
            throw failure;
        List<NotCopied> shown = [.. entries.Distinct().OrderByDescending(static each => each.IsProblem)];
        if (shown.Count > EntriesMax)
            shown =
            [
                .. shown.Take(EntriesMax),
                shown[EntriesMax] with
                {
                    Name = "*",
                    Reason = $"{shown.Count - EntriesMax} more are left out",
                },
            ];
        return new FollowerResult(count, shown, [.. waits.Distinct()]);
    }
}
