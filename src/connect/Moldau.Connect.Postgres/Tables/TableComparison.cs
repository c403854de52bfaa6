namespace Moldau.Connect.Postgres;

/// <summary>Represents a store whose file no survey has seen. The stream may still bring a truncation that explains it.</summary>
/// <param name="Lsn">The LSN by which it would have.</param>
internal sealed record NewFile(string Table, Table Store, long Lsn);

/// <summary>Compares the recorded tables with one survey, and records each gap that lies between the two.</summary>
/// <param name="isTakeover">Whether the offset has no tables, because Debezium or an earlier release has written it.</param>
internal sealed class TableComparison(Settings settings, TableStates states, Survey survey, TableFaults faults, bool isTakeover)
{
    public const string PartitionGone = "A partition was detached or dropped, which gives no record.";

    private readonly long checkedXid = states.State.CheckedXid;
    private readonly XidHorizon surveyed = states.State.Surveyed ?? survey.Horizon;
    private readonly PublicationRecord? before = states.State.Publication;
    private readonly List<NewFile> newFiles = [];

    // A publication with another name has other rows. The stream fails if that is younger than the changes.
    private bool IsOtherPublication => before is not null && before.Name != settings.Publication.Name;

    /// <summary>Returns the modes and identities that decide whether the values of a table arrive, as a text to compare.</summary>
    public static string CircumstancesOf(Settings settings, Table? table)
    {
        ValueSettings values = settings.Values;
        bool isFull = table?.Stores.All(static store => store.Identity.Kind == IdentityKind.Full) == true;
        return $"{values.Decimals} {values.Times} {values.HasTextIntervals} {values.Unknown} {settings.Reselect is null} {isFull}";
    }

    /// <summary>Updates the records, and returns the stores whose files have changed.</summary>
    public List<NewFile> Run()
    {
        ComparePublication();
        foreach (Table table in survey.Captured.Where(table => survey.FindCaptured(table.FullName) == table))
            Compare(table);
        foreach ((string name, TableRecord record) in states.State.Tables)
        {
            if (!record.IsGone && survey.FindCaptured(name) is null)
                states.MarkGone(name, survey.Lsn);
        }
        states.State = states.State with { CheckedXid = survey.NextXid, Surveyed = survey.Horizon };
        return newFiles;
    }

    private void ComparePublication()
    {
        if (!settings.IsStreaming || survey.Publication is not { } now)
            return;
        states.State = states.State with { Publication = new(settings.Publication.Name, now.Oid, now.ChangedXid, now.Options, now.Sent) };
        if (before is null)
            return;
        Operations gained = now.Sent & ~before.Sent & ~settings.Skipped & Operations.Rows;
        if (gained != Operations.None)
            states.MarkAllGaps($"The publication has sent no {Publication.WordsOf(gained)} for some time.");
        else if (now.Oid == before.Oid && now.ChangedXid != before.ChangedXid && now.Options == before.Options)
            states.MarkAllGaps("The options of the publication were set again, and may have been others in between.");
    }

    private void Compare(Table table)
    {
        string name = table.FullName;
        TableRecord? record = states.Find(name);
        if (record is null)
            states.Set(name, new(table.Oid));
        else if (record.IsGone || record.Oid != table.Oid)
            Replace(table, record);

        bool wasStreaming = states.Find(name)!.Stores is not null;
        if (faults.WhyInterrupted(table) is not null)
        {
            if (wasStreaming)
                states.MarkGap(name, "The changes of the table did not reach its topic for some time.");
            states.Update(name, static each => each with { Stores = null });
        }
        else if (wasStreaming)
        {
            CompareStores(table, states.Find(name)!.Stores!);
        }
        else
        {
            Begin(table, isNewName: record is null);
        }

        if (states.Find(name) is { DamagedWith: { } then } && then != CircumstancesOf(settings, table))
        {
            states.ClearDamage(name);
            states.MarkUnread(name, "Some records have lacked a value, which they can carry now.");
        }
    }

    private void Replace(Table table, TableRecord record)
    {
        const string cause = "Another table has taken this name.";
        if (record.Stores is not null || record.HasRecords)
            states.MarkGap(table.FullName, cause);
        else if (record.IsGone)
            states.MarkUnread(table.FullName, "The table is captured again.");
        // The columns of another table have other numbers.
        TrustedColumns? guard =
            record.Oid == table.Oid || record.Guard is null
                ? record.Guard
                : record.Guard with
                {
                    Hidden = [.. record.Guard.Hidden.Select(static column => column with { Number = 0 })],
                };
        states.Update(table.FullName, each => each with { Oid = table.Oid, IsGone = false, Stores = null, Key = null, Guard = guard });
    }

    private void Begin(Table table, bool isNewName)
    {
        string name = table.FullName;
        bool isWhole = isNewName && IsNew(table) && table.Stores.All(store => IsStreamedFromCreation(store, table));
        StoreRecord[] stores = [.. table.Stores.Select(store => isWhole ? FollowNew(store, table) : FollowJoined(store, table))];
        states.Update(name, record =>
            record with
            {
                Since = isWhole ? 0 : survey.Lsn,
                HasRecords = record.HasRecords || isTakeover,
                Stores = stores,
                Key = table.Identity.Kind == IdentityKind.Full ? [.. table.Key] : null,
            }
        );
        if (isTakeover && settings.IsStreaming && table.Stores.Any(store => survey.SentAs(store) != table))
            states.MarkGap(name, "The changes of its partitions have not reached this topic before.");
        else if (!isTakeover && !isWhole && settings.Snapshot.Includes(name))
            states.MarkUnread(name, states.Find(name)!.Unread ?? "The rows from before the table was captured have not been read.");
    }

    private void CompareStores(Table table, StoreRecord[] recorded)
    {
        Dictionary<long, StoreRecord> earlier = recorded.ToDictionary(static store => store.Oid);
        List<StoreRecord> stores = [];
        foreach (Table store in table.Stores)
            stores.Add(earlier.Remove(store.Oid, out StoreRecord? was) ? CompareStore(store, table, was) : AddPartition(store, table));
        if (earlier.Count > 0 && !settings.Skips(Operations.Truncate))
            states.MarkStale(table.FullName, PartitionGone);
        states.Update(table.FullName, record => record with { Stores = [.. stores] });
    }

    private StoreRecord CompareStore(Table store, Table table, StoreRecord was)
    {
        StoreRecord now = RecordOf(store, table);
        bool hasLeft = was.Memberships.Length > 0 && !was.Memberships.Intersect(now.Memberships).Any();
        if (!hasLeft || !settings.IsStreaming || IsOtherPublication)
            return Follow(store, table, was);
        states.MarkGap(table.FullName, $"{store} has left the publication, and has joined it again.");
        return now;
    }

    private StoreRecord AddPartition(Table store, Table table)
    {
        if (IsStreamedFromCreation(store, table))
            return FollowNew(store, table);
        states.MarkUnread(table.FullName, $"The partition {store} was attached.", store.Oid);
        return FollowJoined(store, table);
    }

    // The first file of a table has the number of its OID.
    private StoreRecord FollowNew(Table store, Table table) => Follow(store, table, new(store.Oid, store.Oid, []) { IsNew = true });

    // The stream may still bring changes from before the survey, and from before the present file.
    private StoreRecord FollowJoined(Table store, Table table) =>
        checkedXid > 0 && settings.IsStreaming
            ? Follow(store, table, new(store.Oid, store.Oid, []) { IsNew = true, HasJoined = true })
            : RecordOf(store, table);

    // The record keeps the old file until a RewriteCheck has explained the new one.
    private StoreRecord Follow(Table store, Table table, StoreRecord was)
    {
        StoreRecord now = RecordOf(store, table);
        bool mayHideTruncation = was.IsNew && !survey.SendsTruncationOf(store);
        if (was.File == 0 || (was.File == now.File && !mayHideTruncation))
            return now;
        newFiles.Add(new(table.FullName, store, survey.Lsn));
        return was with { Memberships = now.Memberships, Surveyed = was.Surveyed ?? surveyed };
    }

    private StoreRecord RecordOf(Table store, Table table) =>
        new(store.Oid, store.File, survey.Publication?.MembershipsOf(store, table) ?? []) { Toast = store.Toast };

    private bool IsNew(Table table) => survey.IsSince(table.CreatedXid, checkedXid);

    // Such a table needs no snapshot, unless it has been rewritten.
    private bool IsStreamedFromCreation(Table store, Table table)
    {
        if (!settings.IsStreaming || IsOtherPublication || !IsNew(store) || before?.Oid != survey.Publication?.Oid)
            return false;
        Table[] attached = [.. store.Lineage.SkipLast(1).Where(level => survey.IsSince(level.AttachedXid, checkedXid))];
        if (survey.Publication is { IsForAll: true })
            return store == table || attached.All(static level => level.AttachedXid == level.CreatedXid);
        // A partition is published at once if it is created under a table that is.
        return attached.All(static level => level.WasCreatedAsPartition)
            && store.Lineage.Skip(1).Any(parent => survey.Publication?.ListedBy(parent) is { } xid && !survey.IsSince(xid, checkedXid));
    }
}
