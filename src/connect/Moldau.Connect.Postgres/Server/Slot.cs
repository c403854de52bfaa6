using System.Globalization;
using System.Text;
using Npgsql.Replication;
using Npgsql.Replication.Internal;
using Npgsql.Replication.PgOutput;

namespace Moldau.Connect.Postgres;

/// <summary>Represents the replication slot, and decides whether it still has the changes that follow a position.</summary>
/// <remarks>PostgreSQL does not refuse a start before the slot's confirmed position: it skips to that position without a word.</remarks>
internal sealed class Slot(Database database, Settings settings, IConnectorContext context)
{
    private WalIdentity? wal;
    private long walEnd;
    private long? confirmed;
    private bool isLost;

    /// <summary>Gets the earliest position from which the slot can stream.</summary>
    public Position Position => new(wal, confirmed ?? 0) { IsInitial = true };

    private string Name => settings.SlotName;

    private string Row => $"FROM pg_replication_slots WHERE slot_name = {Database.Literal(Name)}";

    /// <summary>Reads the state of the server and the slot.</summary>
    /// <exception cref="ConnectException">The slot is in use, or is not one for this connector.</exception>
    public async Task InspectAsync(LogicalReplicationConnection replication, CancellationToken cancellation)
    {
        ReplicationSystemIdentification system = await replication.IdentifySystem(cancellation);
        (wal, walEnd) = (new(system.SystemId, system.Timeline), (long)(ulong)system.XLogPos);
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
        (confirmed, isLost) = (lsn is null ? 0 : Database.Lsn(lsn), lost == "t");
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
        if (position.Reach > walEnd)
            return $"the offset is at {reach}, but the WAL ends at {Database.LsnText(walEnd)}, so the database was restored or replaced";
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
        // An upgrade of PostgreSQL also makes another system, so an explicit trust_slot accepts one.
        bool isSameSystem = position.Wal is not { } known || known.SystemId == wal!.SystemId;
        string strategy = settings.Config.GetString("offset.mismatch.strategy");
        string setting =
            settings.SnapshotMode is "when_needed" or "always" ? $"snapshot.mode={settings.SnapshotMode}"
            : strategy == "trust_slot" || (strategy == "trust_greater_lsn" && isSameSystem) ? $"offset.mismatch.strategy={strategy}"
            : settings.DropsSlotOnStop && isSameSystem ? "slot.drop.on.stop"
            : throw new ConnectException(
                $"The connector cannot continue without a gap: {gap}. If the address is wrong, correct it. To read the tables again, "
                    + $"stop the connector, send DELETE /connectors/{context.ConnectorName}/offsets and resume it; "
                    + "rows that were deleted meanwhile stay in the topics. "
                    + "To continue without the missing changes, set offset.mismatch.strategy=trust_slot for one start."
            );
        context.Logger.GapAccepted(gap, setting);
    }

    /// <summary>Creates the slot unless a usable one exists.</summary>
    /// <returns>The name of a snapshot that ends exactly where a new slot begins. It is valid until the connection is used again.</returns>
    public async Task<string?> CreateIfUnusableAsync(LogicalReplicationConnection replication, CancellationToken cancellation)
    {
        if (settings.Config.GetBoolean("slot.failover"))
            await WarnWithoutFailoverAsync(cancellation);
        if (isLost)
            await replication.DropReplicationSlot(Database.Identifier(Name), cancellationToken: cancellation);
        else if (confirmed is not null)
            return null;
        context.Logger.CreatingSlot(Name);
        // Npgsql has no parameter for this option, which follows the decoder's name in the command.
        string options = settings.Config.GetBoolean("slot.failover") && database.MajorVersion >= 17 ? " (FAILOVER true)" : "";
        replication.CommandTimeout = Timeout.InfiniteTimeSpan;
        ReplicationSlotOptions created = await replication.CreateLogicalReplicationSlot(
            Database.Identifier(Name),
            "pgoutput" + options,
            cancellationToken: cancellation
        );
        confirmed = (long)(ulong)created.ConsistentPoint;
        return new PgOutputReplicationSlot(created).SnapshotName;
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

    private async Task WarnWithoutFailoverAsync(CancellationToken cancellation)
    {
        if (database.MajorVersion < 17)
            context.Logger.NotInEffect("slot.failover", "it needs PostgreSQL 17");
        else if (!isLost && await database.QueryAsync($"SELECT failover {Row}", cancellation) is [["f"]])
            context.Logger.NotInEffect("slot.failover", $"the slot {Name} was created without it");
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
