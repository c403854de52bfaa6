using Moldau.Registry.Operations;
using Moldau.Registry.Rest;
using Moldau.Registry.State;
using Moldau.Schemas;

namespace Moldau.Registry;

/// <summary>
/// Represents a schema registry that speaks the REST API of Confluent's and keeps everything in the topic <c>_schemas</c> in the same format.
/// Pure: a request returns the records to write, and changes nothing until they are replayed. Several threads may handle requests at the same
/// time, but not while one replays.
/// </summary>
/// <example><code>
/// var registry = new SchemaRegistry(new RegistryOptions());
/// RegistryResult result = registry.Handle(new RegistryRequest("GET", "/subjects"));
/// </code></example>
public sealed class SchemaRegistry
{
    private readonly RegistryOptions options;
    private readonly RegistryState state;
    private readonly ParsedSchemaCache schemas;

    /// <summary>Initializes an empty registry.</summary>
    /// <param name="options">The configuration.</param>
    public SchemaRegistry(RegistryOptions options)
        : this(options, new RegistryState(), new ParsedSchemaCache()) { }

    private SchemaRegistry(RegistryOptions options, RegistryState state, ParsedSchemaCache schemas) =>
        (this.options, this.state, this.schemas) = (options, state, schemas);

    internal RegistryState State => state;

    /// <summary>Applies a record of the topic. Records are replayed in the order of the topic, also those that requests have returned.</summary>
    /// <returns>What is wrong with the record, which is then ignored; otherwise null.</returns>
    public string? Replay(RegistryRecord record) => state.Replay(record);

    /// <summary>Handles a request. Its records may be written only if no others have been written since those that were replayed.</summary>
    /// <param name="request">The request.</param>
    /// <param name="access">What the sender may do; null: everything.</param>
    public RegistryResult Handle(RegistryRequest request, IRegistryAccess? access = null) => Handle(new PendingRequest(request, access));

    /// <summary>Returns the versions that have the id of another schema. Only other registries write such records.</summary>
    public IEnumerable<IdConflict> FindConflicts() =>
        state.Ignored.Select(entry => new IdConflict(
            entry.Id,
            entry.Subject.FullName,
            entry.Version,
            state.Schemas.Find(entry.Subject.Context, entry.Id) is [var holder, ..] ? holder.Subject.FullName : null,
            state.Find(entry.Subject, entry.Version) is not null
        ));

    /// <summary>Handles a request, which other copies of the registry may have handled before.</summary>
    internal RegistryResult Handle(PendingRequest pending) => Handle(pending, new WorkBudget(isQuick: false));

    /// <summary>Handles a request if that takes only milliseconds; otherwise returns null.</summary>
    internal RegistryResult? TryHandleQuickly(PendingRequest pending)
    {
        try
        {
            return Handle(pending, new WorkBudget(isQuick: true));
        }
        catch (SlowRequestException)
        {
            return null;
        }
    }

    /// <summary>Returns the parsed schema of a version, with those that it uses. No permission is checked.</summary>
    /// <exception cref="RegistryException">The schema is invalid or too large.</exception>
    internal ParsedSchema Parse(SchemaEntry entry)
    {
        var pending = new PendingRequest(new RegistryRequest("GET", $"/schemas/ids/{entry.Id}"), null);
        var scope = new RequestScope(options, state, schemas, pending, new WorkBudget(isQuick: false));
        return new SchemaParser(scope, schemas).Parse(entry).Schema;
    }

    /// <summary>Returns a copy, in constant time. Records that are replayed into one of the two do not change the other.</summary>
    internal SchemaRegistry Copy() => new(options, state.Copy(), schemas);

    /// <summary>Takes over the highest ids of a registry that has read the same topic earlier, before compaction removed records.</summary>
    internal void KeepIdsOf(SchemaRegistry earlier) => state.Schemas.KeepIdsOf(earlier.state.Schemas);

    /// <summary>Returns the records that protect ids against compaction, where other registries have not written them.</summary>
    internal IReadOnlyList<RegistryRecord> ProtectIds() => IdProtection.Complete(state, []);

    private RegistryResult Handle(PendingRequest pending, WorkBudget budget)
    {
        RequestScope scope = new(options, state, schemas, pending, budget);
        try
        {
            string body = new Router(scope).Handle(pending.Request);
            return new RegistryResult(
                scope.Records.Count == 0 ? [] : IdProtection.Complete(state, scope.Records),
                new RegistryResponse(200, body)
            );
        }
        catch (RegistryException error)
        {
            return Refuse(error);
        }
        // Stored schemas are checked only as far as a request needs them.
        catch (SchemaException error)
        {
            return Refuse(RegistryException.InvalidSchema($"Invalid schema, details: {error.Message}"));
        }
    }

    private static RegistryResult Refuse(RegistryException error)
    {
        string body = new Storage.JsonObjectText().Add("error_code", error.Code).Add("message", error.Message).ToString();
        return new RegistryResult([], new RegistryResponse(error.Status, body));
    }
}
