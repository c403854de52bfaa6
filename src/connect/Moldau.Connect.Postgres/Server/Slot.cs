using System.Globalization;
using System.Text;
using Npgsql;
using Npgsql.Replication;
using Npgsql.Replication.PgOutput;

namespace Moldau.Connect.Postgres;

/// <summary>Represents the replication slot, and decides whether it still has the changes that follow a position.</summary>
/// <remarks>PostgreSQL does not refuse a start before the slot's confirmed position: it skips to that position without a word.</remarks>
internal sealed class Slot(Database database, Settings settings, IConnectorContext context)
{
    private static readonly TimeSpan WaitInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReleasePause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ReleaseMax = TimeSpan.FromSeconds(10);

    private WalIdentity? wal;
    private long? confirmed;
    private bool isLost;

    /// <summary>Gets the earliest position from which the slot can stream.</summary>
    public Position Position => new(wal, confirmed ?? 0) { IsInitial = true };

    /// <summary>Gets the end of the WAL at the moment of <see cref="InspectAsync"/>.</summary>
    public long WalEnd { get; private set; }

    private string Name => settings.Slot.Name;

    private string Row => $"FROM pg_replication_slots WHERE slot_name = {Database.Literal(Name)}";

    /// <summary>Reads the state of the server and the slot.</summary>
    /// <exception cref="ConnectException">The slot is in use, or is not one for this connector.</exception>
    public async Task InspectAsync(LogicalReplicationConnection replication, CancellationToken cancellation)
    {
        ReplicationSystemIdentification system = await replication.IdentifySystem(cancellation);
        wal = new(system.SystemId, system.Timeline);
        WalEnd = (long)(ulong)system.XLogPos;
        const string query =
            "SELECT database, plugin, active_pid, confirmed_flush_lsn, restart_lsn IS NULL OR to_jsonb(s) ->> 'wal_status' = 'lost' ";
        if (
            await database.QueryAsync($"{query} FROM (SELECT * {Row}) s", cancellation)
            is not [[var owner, var plugin, var pid, var lsn, var lost]]
        )
            return;
        if (owner != system.DbName)
            throw new ConfigException(
                "slot.name",
                $"the slot {Name} belongs to {(owner is null ? "a standby" : $"the database {owner}")}. Choose another name"
            );
        if (plugin != "pgoutput")
        {
            throw new ConfigException(
                "slot.name",
                $"the slot {Name} has the decoder {plugin}, but this connector needs pgoutput. Create the publication, let the old "
                    + "connector catch up and stop it, "
                    + $"run SELECT pg_copy_logical_replication_slot('{Name}', '{Name}_2', false, 'pgoutput'), "
                    + $"set slot.name={Name}_2, and drop the old slot"
            );
        }
        if (pid is not null)
            throw new RetriableException(
                $"The replication slot {Name} is in use by the server process {pid}. Each connector needs its own slot.name."
            );
        confirmed = lsn is null ? 0 : Database.Lsn(lsn);
        isLost = lost == "t";
    }

    /// <summary>Returns a warning if the slot exists, unless this connector is reading it.</summary>
    /// <remarks>A slot does not record its owner, so one that is not being read may be anyone's.</remarks>
    public async Task<ConfigProblem?> FindSharingAsync(CancellationToken cancellation)
    {
        const string isOwn =
            "SELECT FROM pg_stat_activity WHERE pid = active_pid AND application_name = current_setting('application_name')";
        if ((await database.QueryAsync($"SELECT 1 {Row} AND NOT EXISTS ({isOwn})", cancellation)).Count == 0)
            return null;
        string problem =
            $"the slot {Name} exists already. No other connector may use it, not even one that is stopped, because each would lose "
            + "the changes that the other reads. Unless the slot is meant for this connector, choose another name.";
        return new ConfigProblem("slot.name", problem, IsWarning: true);
    }

    /// <summary>Returns why the stream cannot continue exactly at a position, or null if it can.</summary>
    public async Task<string?> FindGapAsync(LogicalReplicationConnection replication, Position position, CancellationToken cancellation)
    {
        string reach = Database.LsnText(position.Reach);
        if (position.Wal is { } known && known.SystemId != wal!.SystemId)
            return $"the offset belongs to the PostgreSQL system {known.SystemId}, but this address has {wal.SystemId}";
        if (position.Reach > WalEnd && confirmed is not null && position.Wal == wal && await database.IsStandbyAsync(cancellation))
            throw new RetriableException($"The offset is at {reach}, and the standby has replayed only up to {Database.LsnText(WalEnd)}.");
        if (position.Reach > WalEnd)
            return $"the offset is at {reach}, but the WAL ends at {Database.LsnText(WalEnd)}, so the database was restored or replaced";
        if (
            position.Wal is { Timeline: var old }
            && old != wal!.Timeline
            && position.Reach > await EndOfTimelineAsync(replication, old, cancellation)
        )
            return Invariant($"the offset is at {reach} of timeline {old}, which timeline {wal.Timeline} of this server does not contain");
        if (confirmed is not { } start || isLost)
            return $"the replication slot {Name} {(isLost ? "has lost its WAL" : "does not exist")}, so the changes after {reach} are gone";
        return start > position.Reach
            ? $"the offset is at {reach}, but the replication slot {Name} has only the changes after {Database.LsnText(start)}"
            : null;
    }

    /// <summary>Returns if the configuration says how to continue after a gap.</summary>
    public void AcceptOrRefuse(string gap, Position position)
    {
        string setting = FindAcceptance(isSameSystem: position.Wal is not { } known || known.SystemId == wal!.SystemId)
            ?? throw new ConnectException(
                $"The connector cannot continue without a gap: {gap}. If the address is wrong, correct it. To continue at the slot and "
                    + "read the tables again meanwhile, set offset.mismatch.strategy=trust_slot for one start. To begin again with a "
                    + $"snapshot, stop the connector, send DELETE /connectors/{context.ConnectorName}/offsets and resume it. "
                    + "Rows that were deleted meanwhile stay in the topics."
            );
        context.Logger.GapAccepted(gap, setting);
    }

    /// <summary>Creates the slot unless a usable one exists.</summary>
    /// <param name="reportWait">Is told what the creation waits for, and null at its end.</param>
    /// <returns>The name of a snapshot that ends exactly where a new slot begins. It is valid until the connection is used again.</returns>
    public async Task<string?> CreateIfUnusableAsync(
        LogicalReplicationConnection replication,
        Action<string?> reportWait,
        CancellationToken cancellation
    )
    {
        bool hasFailover = settings.Slot.HasFailover && await CanFailOverAsync(cancellation);
        if (isLost)
            await replication.DropReplicationSlot(Database.Identifier(Name), cancellationToken: cancellation);
        else if (confirmed is not null)
            return null;
        context.Logger.CreatingSlot(Name);
        replication.CommandTimeout = Timeout.InfiniteTimeSpan;
        // A snapshot is exported by default.
        string command = $"CREATE_REPLICATION_SLOT {Database.Identifier(Name)} LOGICAL pgoutput{(hasFailover ? " (FAILOVER true)" : "")}";
        Task<ReplicationSlotOptions> creating = NpgsqlInternals.CreateSlotAsync(replication, command, cancellation);
        while (await Task.WhenAny(creating, Task.Delay(WaitInterval, context.Time, CancellationToken.None)) != creating)
            reportWait(await DescribeWaitAsync(cancellation));
        ReplicationSlotOptions created = await creating;
        reportWait(null);
        confirmed = (long)(ulong)created.ConsistentPoint;
        return new PgOutputReplicationSlot(created).SnapshotName;
    }

    /// <summary>Waits until the server has noticed that this connector has left the slot.</summary>
    public async Task AwaitReleaseAsync(CancellationToken cancellation)
    {
        long began = context.Time.GetTimestamp();
        while (await database.ScalarAsync($"SELECT active {Row}", cancellation) == "t" && context.Time.GetElapsedTime(began) < ReleaseMax)
            await Task.Delay(ReleasePause, context.Time, cancellation);
    }

    /// <summary>Returns how much WAL the server keeps for the slot.</summary>
    public async Task<long> RetainedBytesAsync(CancellationToken cancellation) =>
        await database.QueryAsync($"SELECT restart_lsn {Row}", cancellation) is [[{ } restart]]
            ? Math.Max(0, await database.CurrentLsnAsync(cancellation) - Database.Lsn(restart))
            : 0;

    public async Task DropOnStopAsync()
    {
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(10), context.Time);
        try
        {
            await using LogicalReplicationConnection replication = await database.OpenReplicationAsync(limit.Token);
            await replication.DropReplicationSlot(Database.Identifier(Name), wait: true, limit.Token);
        }
        catch (Exception failure) when (Database.Translate(failure) is not null || failure is OperationCanceledException)
        {
            context.Logger.SlotNotDropped(Name, failure.Message);
        }
    }

    // Returns the setting that accepts a gap. An upgrade of PostgreSQL also makes another system, so an explicit trust_slot accepts one.
    private string? FindAcceptance(bool isSameSystem) =>
        settings switch
        {
            { Snapshot.Mode: SnapshotMode.WhenNeeded } => "snapshot.mode=when_needed",
            { Snapshot.Mode: SnapshotMode.Always } => "snapshot.mode=always",
            { Slot.OnMismatch: MismatchStrategy.TrustSlot } => "offset.mismatch.strategy=trust_slot",
            { Slot.OnMismatch: MismatchStrategy.TrustGreaterLsn } when isSameSystem => "offset.mismatch.strategy=trust_greater_lsn",
            { Slot.IsDroppedOnStop: true } when isSameSystem => "slot.drop.on.stop",
            _ => null,
        };

    private async Task<bool> CanFailOverAsync(CancellationToken cancellation)
    {
        string? cause = null;
        if (database.MajorVersion < 17)
            cause = "it needs PostgreSQL 17";
        else if (await database.IsStandbyAsync(cancellation))
            cause = "the server is a standby";
        else if (!isLost && await database.ScalarAsync($"SELECT failover {Row}", cancellation) == "f")
            cause = $"the slot {Name} was created without it";
        if (cause is not null)
            context.Logger.NotInEffect("slot.failover", cause);
        return cause is null;
    }

    private async Task<string> DescribeWaitAsync(CancellationToken cancellation)
    {
        string wait = $"PostgreSQL creates the replication slot {Name} only after the open transactions have ended.";
        if (await database.IsStandbyAsync(cancellation))
            return $"{wait} If the primary is quiet, run SELECT pg_log_standby_snapshot() there.";
        string? blockers = await database.ScalarAsync($"SELECT array_to_string(pg_blocking_pids(active_pid), ', ') {Row}", cancellation);
        return blockers switch
        {
            null or "" => wait,
            "0" => $"{wait} It waits for a prepared transaction: see pg_prepared_xacts.",
            _ => $"{wait} It waits for the server process {blockers}: see pg_stat_activity.",
        };
    }

    // A history has a line for each earlier timeline: its number, the LSN at which the next one branched off, and a reason.
    private async Task<long> EndOfTimelineAsync(LogicalReplicationConnection replication, long timeline, CancellationToken cancellation)
    {
        if (timeline > wal!.Timeline)
            return 0;
        TimelineHistoryFile history = await replication.TimelineHistory((uint)wal.Timeline, cancellation);
        return Encoding
            .UTF8.GetString(history.Content)
            .Split('\n')
            .Select(static line => line.Split('\t'))
            .Where(fields => fields.Length > 1 && fields[0] == timeline.ToString(CultureInfo.InvariantCulture))
            .Select(static fields => Database.Lsn(fields[1]))
            .FirstOrDefault();
    }
}
