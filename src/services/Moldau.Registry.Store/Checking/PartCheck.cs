using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Moldau.Protocol.Batches;
using Moldau.Schemas;
using Moldau.Schemas.Checking;

namespace Moldau.Registry.Store.Checking;

/// <summary>Checks the keys or the values. Most have the schema of the one before, which it remembers.</summary>
internal sealed class PartCheck(SchemaView view, string topic, string part, SubjectStrategy strategy, SchemaDepth depth)
{
    private const int IdBytes = 5,
        GlobalIdBytes = 17;

    private readonly bool takesPlainJson = depth == SchemaDepth.Json && part == "value";
    private readonly SchemaBudget? budget = depth == SchemaDepth.Id ? null : DataCheck.NewBudget();
    private SchemaId lastId;
    private KnownSchema? last;
    private KnownSchema? latest;

    // The schema, or with a strategy of record names its type, that was last found under its subject.
    private object? admitted;

    // The numeric id with which a record needs no further check; outside the range of ids until there is one.
    private long sufficientId = long.MinValue;

    private string ContextNote => view.HasOtherContexts ? " (only its default context counts)" : "";

    private string TopicSubject => field ??= $"{topic}-{part}";

    public static PartCheck? Of(SchemaView view, string topic, string part, SubjectStrategy? strategy, SchemaDepth depth) =>
        strategy is { } known ? new PartCheck(view, topic, part, known, depth) : null;

    /// <param name="data">The key or value.</param>
    /// <param name="marked">The bytes that begin with the id: those of the header, or else the data.</param>
    /// <param name="isInHeader">Whether the id is in a header.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public string? Objection(ReadOnlySpan<byte> data, ReadOnlySpan<byte> marked, bool isInHeader) =>
        marked is [0, _, _, _, _, ..] && BinaryPrimitives.ReadInt32BigEndian(marked[1..]) == sufficientId
            ? null
            : Check(data, marked, isInHeader);

    // Out of line, so that records with a known id do not pay for this method's large frame.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private string? Check(ReadOnlySpan<byte> data, ReadOnlySpan<byte> marked, bool isInHeader)
    {
        if (!TryReadId(ref marked, out SchemaId id))
            return WithoutId(data, isInHeader);
        if (last is null || id != lastId)
        {
            last = view.Find(id);
            lastId = id;
        }

        if (last is null)
            return $"the {part} has the schema id {id}, which is not in the schema registry{ContextNote}";
        if (strategy == SubjectStrategy.Topic && Admit(last, last, typeName: null) is { } foreign)
            return foreign;
        if (strategy != SubjectStrategy.Topic || budget is not null)
            return CheckType(last, data, marked, isInHeader);
        sufficientId = last.Id;
        return null;
    }

    private static bool TryReadId(ref ReadOnlySpan<byte> bytes, out SchemaId id)
    {
        switch (bytes)
        {
            case [0, ..] when bytes.Length >= IdBytes:
                id = new SchemaId(BinaryPrimitives.ReadInt32BigEndian(bytes[1..]), null);
                bytes = bytes[IdBytes..];
                return true;
            case [1, ..] when bytes.Length >= GlobalIdBytes:
                id = new SchemaId(0, new Guid(bytes[1..GlobalIdBytes], bigEndian: true));
                bytes = bytes[GlobalIdBytes..];
                return true;
            default:
                id = default;
                return false;
        }
    }

    private string? WithoutId(ReadOnlySpan<byte> data, bool isInHeader)
    {
        if (isInHeader)
            return $"the header __{part}_schema_id is not a schema id";
        if (!takesPlainJson)
            return $"the {part} has no schema id: write it with a serializer that uses the schema registry";
        latest ??= view.FindLatest(TopicSubject);
        return latest?.Type switch
        {
            SchemaType.Json => CheckType(latest, data, data, isInHeader: false),
            null => $"the {part} cannot be checked: the subject '{TopicSubject}' has no schema",
            _ => $"the {part} has no schema id, and the latest schema of the subject '{TopicSubject}' is not a JSON schema",
        };
    }

    private string? CheckType(KnownSchema schema, ReadOnlySpan<byte> data, ReadOnlySpan<byte> afterId, bool isInHeader)
    {
        DataCheck type;
        try
        {
            type = schema.TypeOf(ref afterId);
        }
        catch (Exception e) when (e is SchemaDataException or SchemaException or RegistryException)
        {
            return $"the {part} cannot be read with the schema {schema.Id}: {e.Message}";
        }

        if (strategy != SubjectStrategy.Topic && type.Name is null)
            return $"the {part} has the schema {schema.Id}, which has no title to name its subject";
        if (strategy != SubjectStrategy.Topic && Admit(schema, type, type.Name) is { } foreign)
            return foreign;
        return budget is not null && type.Objection(isInHeader ? data : afterId, budget) is { } mismatch
            ? $"the {part} does not match the schema {schema.Id}: {mismatch}"
            : null;
    }

    private string? Admit(KnownSchema schema, object candidate, string? typeName)
    {
        if (ReferenceEquals(candidate, admitted))
            return null;
        string subject = strategy switch
        {
            SubjectStrategy.Topic => TopicSubject,
            SubjectStrategy.Record => typeName!,
            _ => $"{topic}-{typeName}",
        };
        // The name of the type may be that of another team's schema.
        if (!view.IsRegistered(schema, subject))
            return $"the {part} has the schema {schema.Id}, which is not registered under the subject "
                + (typeName is null ? $"'{subject}'" : $"that confluent.{part}.subject.name.strategy gives its type");
        admitted = candidate;
        return null;
    }
}
