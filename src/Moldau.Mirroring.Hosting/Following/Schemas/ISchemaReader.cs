using Moldau.Client;
using Moldau.Registry;

namespace Moldau.Mirroring.Hosting.Following.Schemas;

/// <summary>Reads the schema registry of a source, as far as it has changed. One call at a time.</summary>
internal interface ISchemaReader : IAsyncDisposable
{
    /// <summary>Returns its content, as the same object while that is unchanged. For a final pass it has all that was registered before.</summary>
    /// <exception cref="KafkaException">The registry cannot be read.</exception>
    Task<SchemaRegistry> ReadAsync(FollowerPass pass, CancellationToken cancellation);
}
