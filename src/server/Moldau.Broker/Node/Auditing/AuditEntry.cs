using System.Buffers;
using System.Text.Json;
using Moldau.Security;

namespace Moldau.Broker.Node.Auditing;

/// <summary>Represents a decision of the authorizer.</summary>
internal sealed record AuditEntry(
    DateTimeOffset Time,
    string Principal,
    string Host,
    AclOperation Operation,
    ResourceType Type,
    string Name,
    bool IsAllowed
)
{
    /// <inheritdoc cref="Access.AuditDetail"/>
    public (string Field, string Value)? Detail { get; init; }

    /// <summary>Writes the entry as a JSON object.</summary>
    /// <param name="buffer">Receives the bytes.</param>
    /// <param name="missing">The number of entries that are missing before this one.</param>
    public void Write(IBufferWriter<byte> buffer, int missing)
    {
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        json.WriteString("time", Time);
        json.WriteString("principal", Principal);
        json.WriteString("host", Host);
        json.WriteString("operation", Operation.ToString());
        json.WriteString("resourceType", Type.ToString());
        json.WriteString("resource", Name);
        if (Detail is var (field, value))
            json.WriteString(field, value);
        json.WriteBoolean("allowed", IsAllowed);
        if (missing > 0)
            json.WriteNumber("notRecordedBefore", missing);
        json.WriteEndObject();
    }
}
