namespace Moldau.Mirroring.Service.Copying;

/// <summary>Knows up to which time a copy has all records, by the ends that the source has reported. Not thread-safe.</summary>
internal sealed class CopyLag
{
    // The ends are an eighth of the lag apart, which bounds both their number and the error of the lag.
    private const int Resolution = 8,
        ApartMsMin = 1000;

    // High watermarks of the source that the copy has not reached yet, by time.
    private readonly List<(long End, long AtMs)> goals = [];

    // The records from this offset on were fetched after this time. It becomes OpenSinceMs when no earlier transaction is open.
    private (long Offset, long AtMs)? recent;

    public CopyProgress Progress { get; private set; } = new(-1, 0, 0);

    /// <summary>Gets a time after which all open transactions were fetched; 0 if that is unknown.</summary>
    public long OpenSinceMs { get; private set; }

    /// <summary>Begins with what was saved, or with the first answer of the source.</summary>
    public void Restart(CopyProgress progress)
    {
        Progress = progress;
        goals.Clear();
    }

    /// <summary>Notes the high watermark of the source.</summary>
    public void Saw(long sourceEnd) => Progress = Progress with { SourceEnd = sourceEnd };

    /// <summary>Notes an answer before it is appended.</summary>
    public void Fetched(long logEnd, long stable, long sourceEnd, long sentMs)
    {
        if (recent is null || recent.Value.Offset <= stable)
            (OpenSinceMs, recent) = (recent?.AtMs ?? 0, (logEnd, sentMs));
        Saw(sourceEnd);
    }

    /// <summary>Notes an answer after it was appended.</summary>
    public void Advance(long logEnd, long sourceEnd, long sentMs)
    {
        if (logEnd >= sourceEnd)
        {
            Restart(new CopyProgress(sourceEnd, sourceEnd, sentMs));
            return;
        }

        int reached = goals.Count - 1;
        while (reached >= 0 && goals[reached].End > logEnd)
            reached--;
        if (reached >= 0)
            Progress = new CopyProgress(sourceEnd, goals[reached].End, goals[reached].AtMs);
        goals.RemoveRange(0, reached + 1);
        if (goals.Count == 0 || sentMs - goals[^1].AtMs >= Math.Max(ApartMsMin, (sentMs - goals[0].AtMs) / Resolution))
            goals.Add((sourceEnd, sentMs));
    }
}
