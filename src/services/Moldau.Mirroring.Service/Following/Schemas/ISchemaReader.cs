using Moldau.Client;
using Moldau.Registry;

namespace Moldau.Mirroring.Service.Following.Schemas;

/// <summary>Reads the schema registry of a source, as far as it has changed. One call at a time.</summary>
internal interface ISchemaReader : IAsyncDisposable
{
    /// <summary>Gets the time of which the last result has all schemas.</summary>
    long AsOfMs { get; }

    /// <summary>Returns its content; null while it is being read. For a final pass it has all that the final records can use.</summary>
    /// <exception cref="KafkaException">The registry cannot be read.</exception>
    Task<SchemaRegistry?> ReadAsync(FollowerPass pass, CancellationToken cancellation);
}
