using System.Runtime.CompilerServices;
using Npgsql;
using Npgsql.Replication;

namespace Moldau.Connect.Postgres;

/// <summary>Reaches what Npgsql's replication connection has, but does not offer.</summary>
internal static class NpgsqlInternals
{
    /// <summary>Returns the inner connection, which has the event for notices and the callback for TLS.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_npgsqlConnection")]
    public static extern ref NpgsqlConnection ConnectionOf(ReplicationConnection connection);

    /// <summary>Runs <c>CREATE_REPLICATION_SLOT</c> with any options. The public method has no parameter for <c>FAILOVER</c>.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "CreateReplicationSlot")]
    public static extern Task<ReplicationSlotOptions> CreateSlotAsync(
        ReplicationConnection connection,
        string command,
        CancellationToken cancellation
    );
}
