using Moldau.Broker.Recovery.Refills;
using Moldau.Client.Admin;
using Moldau.Registry;

namespace Moldau.Commands.Stores;

/// <summary>Adds the records to the restored topic of the schema registry with which its ids jump ahead.</summary>
internal sealed class SchemaIdSupplement(int laterHistories) : ILogSupplement
{
    private readonly SchemaIdJump jump = new(laterHistories);

    /// <summary>Returns the supplement for a partition of a topic; null for all other topics.</summary>
    public static ILogSupplement? For(string topic, int laterHistories) =>
        topic == ServiceTopics.Schemas ? new SchemaIdSupplement(laterHistories) : null;

    /// <inheritdoc/>
    public void Read(byte[] key, byte[]? value) => jump.Replay(new RegistryRecord(key, value));

    /// <inheritdoc/>
    public IEnumerable<(byte[] Key, byte[]? Value)> Complete() => jump.Records().Select(static record => (record.Key, record.Value));
}
