using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Sending;

/// <summary>
/// Represents the lease that makes one instance of an application the relay. The lease is a row with an owner id and a token. Another
/// instance takes over when the row has not changed for the lease time, by that instance's clock. The relay therefore writes a new token
/// with each batch, and a new owner id while a step is slow. Used by one loop.
/// </summary>
internal sealed class RelayLease(OutboxParts parts)
{
    private Guid instance = Guid.CreateVersion7();

    // The owner id that the last renewal has tried to write. The row may have it even if the database's response was lost.
    private Guid proposed = Guid.CreateVersion7();
    private Guid? renewedAtToken;
    private long unchangedSince;

    /// <summary>Gets the row as this instance has last read or written it.</summary>
    public KafkaOutboxRelay Row { get; private set; } = new();

    /// <summary>Gets whether the lease was renewed since the last batch was formed.</summary>
    public bool IsProlonged => renewedAtToken == Row.Token;

    /// <summary>Takes the lease if it is free, has expired, or is this instance's own.</summary>
    public async Task<bool> TryTakeAsync(CancellationToken cancellation)
    {
        KafkaOutboxRelay? row = await parts.Database.RunAsync(db => db.Rows<KafkaOutboxRelay>().SingleOrDefaultAsync(cancellation));
        if (row is null)
            return await TryCreateAsync(cancellation);
        if ((row.Owner, row.Token) != (Row.Owner, Row.Token))
            unchangedSince = parts.Time.GetTimestamp();
        Row = row;
        if (
            row.Owner != Guid.Empty
            && row.Owner != instance
            && row.Owner != proposed
            && parts.Time.GetElapsedTime(unchangedSince) < parts.Options.LeaseTime
        )
            return false;
        if (!await parts.Database.RunAsync(db => TryUpdateAsync(db, set => set.SetProperty(relay => relay.Owner, instance), cancellation)))
            return false;
        Row.Owner = instance;
        return true;
    }

    /// <summary>Changes the row and the outbox in one transaction, if this instance still has the lease. This fences every write.</summary>
    /// <exception cref="LeaseLostException">The lease has ended.</exception>
    public Task<int> WriteAsync(
        Action<UpdateSettersBuilder<KafkaOutboxRelay>> changeRow,
        Func<IQueryable<KafkaOutboxRecord>, Task<int>>? changeOutbox,
        CancellationToken cancellation
    ) =>
        parts.Database.RunAsync(async db =>
        {
            await using IDbContextTransaction? transaction = changeOutbox is null ? null : await parts.BeginAsync(db, cancellation);
            if (!await TryUpdateAsync(db, changeRow, cancellation))
                throw new LeaseLostException();
            if (changeOutbox is null)
                return 0;
            int rows = await changeOutbox(db.Rows<KafkaOutboxRecord>());
            await transaction!.CommitAsync(cancellation);
            return rows;
        });

    /// <exception cref="LeaseLostException">The lease has ended.</exception>
    public async Task RenewAsync(CancellationToken cancellation)
    {
        Guid next = proposed = Guid.CreateVersion7();
        await WriteAsync(set => set.SetProperty(relay => relay.Owner, next), null, cancellation);
        (instance, Row.Owner, renewedAtToken) = (next, next, Row.Token);
    }

    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        renewedAtToken = null;
        if (Row.Owner == instance)
            await parts.Database.RunAsync(db =>
                db.Rows<KafkaOutboxRelay>()
                    .Where(relay => relay.Owner == instance || relay.Owner == proposed)
                    .ExecuteUpdateAsync(static set => set.SetProperty(relay => relay.Owner, Guid.Empty), cancellation)
            );
    }

    private async Task<bool> TryUpdateAsync(
        DbContext db,
        Action<UpdateSettersBuilder<KafkaOutboxRelay>> change,
        CancellationToken cancellation
    )
    {
        (Guid owner, Guid token) = (Row.Owner, Row.Token);
        return await db.Rows<KafkaOutboxRelay>()
                .Where(relay => relay.Owner == owner && relay.Token == token)
                .ExecuteUpdateAsync(change, cancellation) > 0;
    }

    private async Task<bool> TryCreateAsync(CancellationToken cancellation)
    {
        // The id is taken from the first record, so that a backup from before the relay's first start gets the same id again. With a new id,
        // its restore would go unnoticed.
        Guid id = await parts.Database.RunAsync(db =>
            db.Rows<KafkaOutboxRecord>()
                .OrderBy(static row => row.Id)
                .Select(static row => (Guid?)row.MessageId)
                .FirstOrDefaultAsync(cancellation)
        ) ?? Guid.CreateVersion7();
        string generated = $"{string.Concat(parts.Database.Name.Where(char.IsAsciiLetterOrDigit))}-{id.ToString()[^12..]}";
        var row = new KafkaOutboxRelay
        {
            Id = 1,
            DatabaseId = id,
            RelayId = parts.Options.RelayId ?? generated,
            Owner = instance,
        };
        if (!await parts.Database.TryInsertAsync(row, db => db.Rows<KafkaOutboxRelay>().AnyAsync(cancellation), cancellation))
            return false;
        Row = row;
        return true;
    }
}

/// <summary>The exception for a write of a relay whose lease has ended.</summary>
internal sealed class LeaseLostException : Exception;
