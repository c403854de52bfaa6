using Moldau.Fuzz.Targets;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Fuzz;

/// <summary>All targets: one for each message and version in the catalog, and those for batches, files and whole nodes.</summary>
internal static class FuzzTargetCatalog
{
    public static IEnumerable<FuzzTarget> All() => [.. Messages(), .. Bytes(), .. Worlds()];

    /// <summary>Returns a target for each version of each message.</summary>
    public static IEnumerable<FuzzTarget> Messages()
    {
        foreach (MessageSchema schema in MessageCatalog.All)
        {
            if (schema.Versions.IsEmpty)
                continue;
            for (short version = schema.Versions.Lowest; version <= schema.Versions.Highest; version++)
                yield return new MessageTarget(schema, version);
        }
    }

    /// <summary>Returns the targets for batches, codecs and frames.</summary>
    public static IEnumerable<ByteTarget> Bytes()
    {
        yield return new BatchTarget();
        yield return new ProduceTarget();
        yield return new ReplicationTarget();
        foreach (CompressionType codec in Enum.GetValues<CompressionType>())
            yield return new CompressionTarget(codec);
    }

    /// <summary>Returns the targets for directories and peers, whose executions open a store, start a node or run a client.</summary>
    public static IEnumerable<FuzzTarget> Worlds() =>
        [new StoreTarget(clean: true), new StoreTarget(clean: false), new NodeTarget(), new ClientTarget()];
}
