using Microsoft.EntityFrameworkCore;
using Moldau.Client.Clusters;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>Parks the refused rows of a session with the later rows of their keys, and releases them when the cause has ended.</summary>
internal sealed class ParkedKeys(OutboxParts parts, RelayLease lease, LeaseKeeper keeper, CancellationToken cancellation)
{
    /// <summary>Metadata does not show the right to write, so that only sending tells. With the default lease, that is once a minute.</summary>
    private const int ChecksPerAuthorization = 12;

    private HashSet<long> keys = [];
    private HashSet<Cause> causes = [];
    private long checkedAt;
    private int checks;

    public bool Contains(long? key) => key is { } hash && keys.Contains(hash);

    public Task LoadAsync() =>
        parts.Database.RunAsync(async db =>
        {
            IQueryable<KafkaOutboxRecord> parked = db.Rows<KafkaOutboxRecord>().InBatch(KafkaOutboxRecord.Parked);
            keys = await parked
                .Where(static row => row.KeyHash != null)
                .Select(static row => row.KeyHash!.Value)
                .Distinct()
                .ToHashSetAsync(cancellation);
            causes = await parked
                .Where(static row => row.Error != null)
                .Select(static row => new Cause(row.Topic, row.Partition, row.Error!))
                .Distinct()
                .ToHashSetAsync(cancellation);
            return causes.RemoveWhere(static cause => !Obstacles.CanEnd(cause.Error));
        });

    /// <summary>Takes refused rows out of a batch that is known to be aborted, and with them the later rows of their keys.</summary>
    public async Task ParkAsync(List<KafkaOutboxRecord> batch, Dictionary<long, string> refused)
    {
        HashSet<long> added = [];
        List<long> held = [];
        foreach (KafkaOutboxRecord row in batch)
        {
            if (row.KeyHash is { } key && (refused.ContainsKey(row.Id) ? !added.Add(key) : added.Contains(key)))
                held.Add(row.Id);
            else if (refused.TryGetValue(row.Id, out string? error))
                row.Error = error[..Math.Min(error.Length, KafkaModelExtensions.ErrorLength)];
        }

        var parked = batch
            .Where(static row => row.Error is not null)
            .ToLookup(static row => new Cause(row.Topic, row.Partition, row.Error!));
        await ChangeAsync(async rows =>
        {
            foreach (var alike in parked)
                await rows.MoveAsync([.. alike.Select(static row => row.Id)], KafkaOutboxRecord.Parked, alike.Key.Error, cancellation);
            return await rows.MoveAsync(held, KafkaOutboxRecord.Parked, null, cancellation);
        });
        keys.UnionWith(added);
        foreach (var alike in parked)
            Note(alike.Key, alike.Count(), alike.First().MessageId);
    }

    /// <summary>Releases the rows whose cause has ended. Called only between two selections, so that no later row of a key overtakes.</summary>
    public async Task ReleaseAsync()
    {
        if (causes.Count == 0 || parts.Time.GetElapsedTime(checkedAt) < parts.Options.LeaseTime / 2)
            return;
        string[] names = [.. causes.Select(static cause => cause.Topic).Distinct()];
        IReadOnlyList<TopicMetadata> topics = await keeper.RunAsync("the look at parked topics", token =>
            parts.Client.Admin.Topics.DescribeAsync(names, token)
        );
        checkedAt = parts.Time.GetTimestamp();
        bool triesAuthorization = ++checks % ChecksPerAuthorization == 0;
        Cause[] ended =
        [
            .. from cause in causes
            join topic in topics on cause.Topic equals topic.Name
            where Obstacles.HasEnded(cause.Error, topic, cause.Partition) && (triesAuthorization || !Obstacles.IsUnauthorized(cause.Error))
            select cause,
        ];
        if (ended.Length == 0)
            return;
        foreach (Cause cause in ended)
        {
            int released = await ChangeAsync(rows => RequeueAsync(rows.InBatch(KafkaOutboxRecord.Parked), cause));
            parts.Logger.RecordsReleased(parts.Database.Name, released, cause.Topic);
        }

        await LoadAsync();
        parts.Signal.Committed();
    }

    private void Note(Cause cause, int records, Guid first)
    {
        bool canEnd = Obstacles.CanEnd(cause.Error);
        bool isNew = canEnd && causes.Add(cause);
        string awaited = canEnd ? "the end of the cause" : "OutboxAdmin.RetryAsync or DropAsync";
        if (!Obstacles.IsOffline(cause.Error))
            parts.Logger.RecordsParked(parts.Database.Name, records, cause.Topic, first, cause.Error, awaited);
        else if (isNew)
            parts.Logger.PartitionOffline(parts.Database.Name, cause.Error);
    }

    private async Task<int> RequeueAsync(IQueryable<KafkaOutboxRecord> parked, Cause cause)
    {
        IQueryable<KafkaOutboxRecord> refused = parked.Where(row =>
            row.Topic == cause.Topic && row.Partition == cause.Partition && row.Error == cause.Error
        );
        IQueryable<KafkaOutboxRecord> held = parked.Where(row =>
            row.Error == null && refused.Any(first => first.KeyHash != null && first.KeyHash == row.KeyHash)
        );
        return await held.RequeueAsync(cancellation) + await refused.RequeueAsync(cancellation);
    }

    private Task<int> ChangeAsync(Func<IQueryable<KafkaOutboxRecord>, Task<int>> change) =>
        lease.WriteAsync(static set => set.SetProperty(row => row.Owner, row => row.Owner), change, cancellation);

    private sealed record Cause(string Topic, int? Partition, string Error);
}
