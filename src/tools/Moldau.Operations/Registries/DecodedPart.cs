using Moldau.Client.Schemas;
using Moldau.Protocol.Batches;

namespace Moldau.Operations.Registries;

/// <summary>Represents a key or value as people read it.</summary>
/// <param name="Text">The text that the data has with its schema; the bytes as they are if they name none, or could not be decoded.</param>
/// <param name="IsJson">Whether the text is JSON. A text that stands alone has no quotes.</param>
/// <param name="Schema">The schema with which the data was decoded.</param>
/// <param name="Problem">Why the data could not be decoded, although it names a schema.</param>
internal readonly record struct DecodedPart(
    NullableBytes Text,
    bool IsJson = false,
    RegisteredSchema? Schema = null,
    string? Problem = null
);
