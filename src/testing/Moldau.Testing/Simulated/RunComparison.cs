namespace Moldau.Testing.Simulated;

/// <summary>Finds where two runs of a seed begin to differ.</summary>
internal static class RunComparison
{
    private const int LinesMax = 5_000_000,
        LinesBefore = 3;

    /// <summary>Plays the seed twice more with its trace, and returns the exception that shows the first difference.</summary>
    public static SeedFailedException Compare(SeedRun run, int seed)
    {
        List<string> first = [];
        run.Play(line =>
        {
            if (first.Count < LinesMax)
                first.Add(line);
        });
        int at = 0;
        string? difference = null;
        run.Play(line =>
        {
            if (difference is null && at < first.Count && line != first[at])
                difference = string.Join(
                    Environment.NewLine,
                    [.. first[Math.Max(0, at - LinesBefore)..at], $"1: {first[at]}", $"2: {line}"]
                );
            at++;
        });
        return new SeedFailedException(
            seed,
            $"two runs differ: the code uses something that the seed does not decide: the real clock, a random number or id, a hash code, or what the last run has left behind{Environment.NewLine}{difference}"
        );
    }
}
