namespace Moldau.Connect.Postgres;

/// <summary>Finds out what the new file of a store means for its topic. Statements that replace a file change rows without a record.</summary>
/// <remarks>
/// The catalog shows only the last of several rewrites. Each risk that it leaves open therefore counts, unless the rows rule it out.
/// </remarks>
internal sealed class RewriteCheck(Settings settings, TableStates states, Survey survey, NewFile file)
{
    private readonly Table store = file.Store;
    private readonly TableRecord table = states.Find(file.Table)!;
    private readonly StoreRecord was = states.Find(file.Table)!.Stores!.Single(each => each.Oid == file.Store.Oid);

    [Flags]
    private enum Risks
    {
        None = 0,

        /// <summary>The store was unlogged for some time, so that changes of any kind are missing.</summary>
        Unlogged = 1,

        /// <summary>It was truncated, and the publication has not sent that.</summary>
        Truncated = 2,

        /// <summary>A column was altered or added, with a new value in each row.</summary>
        NewValues = 4,

        /// <summary>That has happened to a column of the key.</summary>
        NewKeys = 8,

        /// <summary>The transaction that has made the file has filled it and truncated it again, which makes no further file.</summary>
        TruncatedInPlace = 16,
    }

    private bool IsTruncationSent => survey.SendsTruncationOf(store);

    // A split shows only at a change that is sent.
    private bool IsRefillWhole => was.Refill is { IsSplit: false } && survey.Publication?.MayFilterRowsOf(store) == false;

    // PostgreSQL refuses SET UNLOGGED for a table that a publication lists by name.
    private bool WasListed => survey.Publication?.ListedBy(store) is { } xid && was.Surveyed!.Sees((uint)xid);

    /// <summary>Records the new file, and its gap if it leaves one. It does nothing while the store is locked, or if it has changed again.</summary>
    public async Task RunAsync(Database database, CancellationToken cancellation)
    {
        if (was is not { HasJoined: true, Refill: null } && !await TryJudgeAsync(database, cancellation))
            return;
        StoreRecord explained = new(store.Oid, store.File, was.Memberships) { Toast = store.Toast };
        states.UpdateStores(file.Table, each => each.Oid == store.Oid ? explained : each);
    }

    private async Task<bool> TryJudgeAsync(Database database, CancellationToken cancellation)
    {
        if (await RewriteProbe.ReadAsync(database, store, was.Surveyed!, cancellation) is not { } probe)
            return false;
        Risks risks = RisksIn(probe);
        if (risks == Risks.None)
            return true;
        if (await probe.SampleAsync(was.Refill?.Xid ?? 0, cancellation) is not { } sample)
            return false;
        Record(Remaining(risks, probe, sample));
        return true;
    }

    private Risks RisksIn(RewriteProbe probe)
    {
        if (was.HasJoined && was.Refill!.IsAfter(probe.FileXid))
            return Risks.None;
        bool isFirstFile = store.File == was.File;
        Risks risks = IsTruncationSent || settings.Skips(Operations.Truncate) ? Risks.None : RiskOfTruncation(probe, isFirstFile);
        if (isFirstFile || probe.IsFromTruncation || (was.Toast != 0 && was.Toast == store.Toast))
            return risks;
        if (!WasListed)
            risks |= Risks.Unlogged;
        if (probe.ChangedColumns.Length > 0)
            risks |= Risks.NewValues;
        if (probe.ChangedColumns.Intersect(store.Key).Any())
            risks |= Risks.NewKeys;
        return risks;
    }

    // The stream has had the truncation of a root, but not that of a single partition.
    private Risks RiskOfTruncation(RewriteProbe probe, bool isFirstFile)
    {
        if (!isFirstFile && probe.FileXid != was.TruncatedXid)
            return Risks.Truncated;
        return was.Refill?.IsAfter(isFirstFile ? store.CreatedXid : probe.FileXid) == false ? Risks.TruncatedInPlace : Risks.None;
    }

    private Risks Remaining(Risks risks, RewriteProbe probe, RowSample sample)
    {
        // A truncation rebuilds the indexes, after which the stream of version 14 or later describes the table again.
        if (sample.IsWitnessIndexed && IsRefillWhole && survey.MajorVersion >= 14)
            risks &= ~Risks.TruncatedInPlace;
        bool mayBeSkippedTruncation = !IsTruncationSent && settings.Skips(Operations.Truncate);
        bool isEmptyFileRight = mayBeSkippedTruncation || WasEmptyAtFile(probe, sample);
        return sample.Oldest switch
        {
            OldestRow.Surveyed => Risks.None,
            OldestRow.None when !table.HasRecords => Risks.None,
            OldestRow.None or OldestRow.AfterFile when isEmptyFileRight => risks & (Risks.Truncated | Risks.TruncatedInPlace),
            _ => risks,
        };
    }

    // Rows that the stream has sent before the file was made may have been deleted while the store was unlogged.
    private bool WasEmptyAtFile(RewriteProbe probe, RowSample sample)
    {
        if (!was.WasEmptied)
            return false;
        if (was.Refill is not { } first)
            return true;
        bool isFileOfEmptying = probe.FileXid == was.TruncatedXid || probe.FileXid == store.CreatedXid;
        return (isFileOfEmptying && first.IsAfter(probe.FileXid)) || (sample.HasWitness && IsRefillWhole);
    }

    private void Record(Risks risks)
    {
        if (risks.HasFlag(Risks.Truncated) && table.HasRecords)
            states.MarkStale(file.Table, $"{store} was truncated or rewritten, and the publication does not send its truncations.");
        if (risks.HasFlag(Risks.TruncatedInPlace))
            states.MarkStale(
                file.Table,
                $"{store} may have been truncated by the transaction that has filled it, and the publication does not send its truncations."
            );
        if (risks.HasFlag(Risks.Unlogged))
            MarkGap($"{store} was rewritten, and may have been unlogged for some time, because the publication does not list it by name.");
        else if (risks.HasFlag(Risks.NewKeys))
            MarkGap($"{store} was rewritten, and its rows may have other keys.");
        else if (risks.HasFlag(Risks.NewValues))
            states.MarkUnread(file.Table, $"{store} was rewritten with other values.");
    }

    // A topic without records has no row too many.
    private void MarkGap(string cause)
    {
        if (table.HasRecords)
            states.MarkGap(file.Table, cause);
        else
            states.MarkUnread(file.Table, cause);
    }
}
