using Moldau.Client;
using Moldau.Registry;

namespace Moldau.Mirroring.Hosting.Following.Schemas;

/// <summary>Reads the schema registry of a source, as far as it has changed. One call at a time.</summary>
internal interface ISchemaReader : IAsyncDisposable
{
    /// <summary>Returns its content. For a final pass that has all that was registered before the call.</summary>
    /// <exception cref="KafkaException">The registry cannot be read.</exception>
    Task<SchemaRegistry> ReadAsync(FollowerPass pass, CancellationToken cancellation);
}
