using System.Text.Json;
using System.Text.Json.Nodes;

namespace Moldau.Protocol.Messages;

/// <summary>
/// A message class generated from a schema file. Instances are mutable and not thread-safe. <see cref="Read"/> reuses the array elements of
/// an instance.
/// </summary>
public interface IMessage
{
    /// <summary>Gets the schema: name, key, versions and fields.</summary>
    MessageSchema Schema { get; }

    /// <summary>
    /// Replaces the content with a message in <paramref name="version"/> from <paramref name="reader"/>. Reuses array elements of an
    /// earlier read, so that repeated decoding into one instance allocates only strings and byte arrays.
    /// </summary>
    /// <exception cref="WireFormatException">The bytes are not a valid message. The error names the path of the field.</exception>
    /// <exception cref="MessageVersionException">The message does not have this version.</exception>
    void Read(ref WireReader reader, short version);

    /// <summary>
    /// Appends the message to <paramref name="writer"/>. <c>records</c> fields become separate segments and are not copied.
    /// </summary>
    /// <exception cref="MessageVersionException">The message does not have this version, or a field is set that the version lacks and that
    /// must not be omitted.</exception>
    void Write(WireWriter writer, short version);

    /// <summary>Sets every field to its default. Keeps array elements for reuse.</summary>
    void Reset();

    /// <summary>
    /// Returns Kafka's JSON form: camelCase names, base64 bytes, URL-safe base64 uuids, no tagged fields with default values, unknown
    /// tagged fields under <c>_tags</c>.
    /// </summary>
    JsonObject ToJson(short version);

    /// <summary>Replaces the content with a message in the JSON form.</summary>
    /// <exception cref="JsonException">The value is not the JSON form of this message at this version. The error names the path of the
    /// field.</exception>
    void ReadJson(JsonElement json, short version);
}

/// <summary>A request of the wire protocol.</summary>
public interface IRequest : IMessage
{
    /// <summary>Gets the API of the request.</summary>
    ApiKey Key { get; }
}

/// <summary>A request whose response is a <typeparamref name="TResponse"/>.</summary>
public interface IRequest<TResponse> : IRequest
    where TResponse : IResponse, new();

/// <summary>A response of the wire protocol.</summary>
public interface IResponse : IMessage
{
    /// <summary>Gets the API of the response.</summary>
    ApiKey Key { get; }

    /// <summary>Gets or sets how long in ms the client is to send nothing further (KIP-219); 0 for responses without the field.</summary>
    int ThrottleTimeMs
    {
        get => 0;
        set { }
    }

    /// <summary>Gets or sets the error of the request as a whole; 0 for responses that have errors of single items only.</summary>
    short ErrorCode
    {
        get => 0;
        set { }
    }

    /// <summary>
    /// Adds every error code that the response has at <paramref name="version"/>, those of items and those of value 0 included.
    /// </summary>
    void CollectErrors(short version, ICollection<short> errors) { }
}
