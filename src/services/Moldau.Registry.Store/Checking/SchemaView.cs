using System.Collections.Concurrent;
using Moldau.Protocol.Batches;
using Moldau.Registry.State;
using Moldau.Schemas;
using Moldau.Schemas.Checking;
using Moldau.Schemas.Protobuf;

namespace Moldau.Registry.Store.Checking;

/// <summary>Represents the id of a schema in a record: a number, or else a global id.</summary>
internal readonly record struct SchemaId(int Number, Guid? Global)
{
    /// <inheritdoc/>
    public override string ToString() => Global is { } global ? $"{global}" : $"{Number}";
}

/// <summary>Finds schemas for the checks of records in one immutable state of the registry, in its default context. Thread-safe.</summary>
internal sealed class SchemaView(SchemaRegistry registry) : ISchemaView
{
    /// <summary>Maximum number of schemas that are kept ready. Producers choose the ids.</summary>
    private const int KnownMax = 1000;

    private readonly ConcurrentDictionary<SchemaId, KnownSchema> known = [];

    public SchemaRegistry Registry => registry;

    /// <summary>Gets whether the registry has further contexts, whose schemas no check uses.</summary>
    public bool HasOtherContexts => registry.State.Schemas.Contexts.Any(static each => each != SubjectName.DefaultContext);

    /// <inheritdoc/>
    public IRecordCheck CheckOf(string topic, SchemaValidation validation, bool isFinal) =>
        new BatchCheck(this, topic, validation, isFinal);

    /// <summary>Returns the schema with an id; null if there is none.</summary>
    public KnownSchema? Find(SchemaId id)
    {
        if (known.TryGetValue(id, out KnownSchema? schema))
            return schema;
        SchemaIndex index = registry.State.Schemas;
        int? number = id.Global is { } global ? index.FindId(SubjectName.DefaultContext, global.ToString()) : id.Number;
        if (number is null || index.Find(SubjectName.DefaultContext, number.Value) is not [_, ..] versions)
            return null;
        if (known.Count >= KnownMax)
            known.Clear();
        return known.GetOrAdd(id, new KnownSchema(registry, versions));
    }

    /// <summary>Returns the latest schema of a subject; null if it has none.</summary>
    public KnownSchema? FindLatest(string subject) =>
        Resolve(subject) is { IsDefaultContext: true } meant && registry.State.LatestOf(meant) is { } latest
            ? Find(new SchemaId(latest.Id, null))
            : null;

    /// <summary>Returns whether a schema is a version of a subject, and is not deleted.</summary>
    public bool IsRegistered(KnownSchema schema, string subject) => schema.Subjects.Contains(Resolve(subject).FullName);

    // Serializers that name an alias get the ids of the subject that it stands for. In another context, the same ids mean other schemas.
    private SubjectName Resolve(string subject)
    {
        var named = new SubjectName(SubjectName.DefaultContext, subject);
        return registry.State.Settings.FindConfig(named)?.TextOf("alias") is { Length: > 0 } meant ? SubjectName.Parse(meant) : named;
    }
}

/// <summary>Represents a registered schema. It is parsed when a check first needs its types. Thread-safe.</summary>
internal sealed class KnownSchema(SchemaRegistry registry, IReadOnlyList<SchemaEntry> versions)
{
    private readonly SchemaEntry entry = versions.FirstOrDefault(static each => !each.IsDeleted) ?? versions[0];
    private readonly ConcurrentDictionary<string, DataCheck> furtherMessages = [];
    private DataCheck? first;

    public int Id => entry.Id;

    public SchemaType? Type => entry.Content.Type;

    /// <summary>Gets the subjects in which the schema is not deleted.</summary>
    public HashSet<string> Subjects { get; } = [.. from each in versions where !each.IsDeleted select each.Subject.Name];

    private ParsedSchema Parsed => field ??= registry.Parse(entry);

    /// <summary>Returns the type of a record.</summary>
    /// <param name="afterId">What follows the id. For Protobuf, it is moved past the position of the message type.</param>
    /// <exception cref="SchemaDataException">The position is damaged, or the schema has no message there.</exception>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    /// <exception cref="RegistryException">The schema is too large.</exception>
    public DataCheck TypeOf(ref ReadOnlySpan<byte> afterId)
    {
        if (Parsed is not ParsedProtoSchema proto)
            return first ??= DataCheck.Of(Parsed, []);
        if (afterId is [0, ..])
        {
            afterId = afterId[1..];
            return first ??= DataCheck.Of(proto, [0]);
        }

        IReadOnlyList<int> position = ProtoDecoder.ReadIndexes(ref afterId);
        return furtherMessages.GetOrAdd(proto.FindMessage(position), _ => DataCheck.Of(proto, position));
    }
}
