using Moldau.Client.Schemas;
using Moldau.DataFiles;
using Moldau.Protocol;
using Moldau.Schemas;
using Moldau.Tables.Decoding;

namespace Moldau.Tables.Writing;

/// <summary>Holds the decoders of keys or values that name their schemas. Finding one never waits; <see cref="LoadAsync"/> does.</summary>
/// <param name="isGuess">Whether the data may only look as if it had a schema, in a cluster that may have no registry.</param>
/// <param name="owner">Decides which schemas may add columns; null if nothing is stored for another user.</param>
internal sealed class RegisteredDecoders(SchemaRegistryClient? registry, bool mapsConnectTypes, bool isGuess, OwnerSchemas? owner = null)
{
    private const int EntriesMax = 256;

    private static readonly DecoderEntry Anonymous = new() { Problem = "the value has no id of a schema" };

    private readonly Dictionary<(SchemaId Id, string? Message), DecoderEntry> entries = [];
    private readonly Dictionary<SchemaId, (ParsedSchema? Schema, DecoderEntry? Failure)> schemas = [];
    private readonly Dictionary<SchemaId, string> refusals = [];

    // The bytes before the data of the latest record. The next one mostly has the same.
    private (byte[] Prefix, DecoderEntry Entry)? latest;

    /// <summary>Gets whether a schema is loaded that the owner may not see.</summary>
    public bool HasRefusals => refusals.Count > 0;

    /// <summary>Returns the decoder of a key or value; null if its schema must be loaded.</summary>
    /// <param name="data">The data without the id of its schema.</param>
    public DecoderEntry? Find(scoped in Payload payload, out ReadOnlySpan<byte> data)
    {
        ReadOnlySpan<byte> all = data = payload.Bytes.Span;
        if (!payload.Header.HasValue && latest is var (prefix, known) && all.StartsWith(prefix))
        {
            data = all[prefix.Length..];
            return known;
        }
        if (SchemaId.Find(payload, out _) is not { } id)
            return Anonymous;
        if (!schemas.TryGetValue(id, out (ParsedSchema? Schema, DecoderEntry? Failure) loaded) || loaded.Schema is null)
            return loaded.Failure;
        try
        {
            DecoderEntry entry = EntryOf(id, loaded.Schema, SchemaId.MessageOf(loaded.Schema, payload, out data));
            if (!payload.Header.HasValue)
                latest = (all[..^data.Length].ToArray(), entry);
            return entry;
        }
        catch (SchemaDataException e)
        {
            return new DecoderEntry { Problem = refusals.GetValueOrDefault(id, e.Message) };
        }
    }

    /// <exception cref="SchemaRegistryException">The registry does not answer, or refuses the worker.</exception>
    public async Task LoadAsync(Payload payload, CancellationToken cancellation)
    {
        if (schemas.Count >= EntriesMax)
            schemas.Clear();
        SchemaId id = SchemaId.Find(payload, out _)!.Value;
        // Any bytes after a 1 look like a global id, for which older registries have no path. Serializers write such ids into headers.
        bool isDoubtful = id.Number < 0 && !payload.Header.HasValue;
        try
        {
            schemas[id] = registry is null ? Failure("the worker has no registry") : await FetchAsync(registry);
        }
        catch (Exception e)
            when (e is SchemaException or SchemaRegistryException { IsServiceFailure: false }
                || (isDoubtful && e is SchemaRegistryException { Status: 404 })
                || (isGuess && e is TableException { Code: ErrorCode.UnknownTopicOrPartition })
            )
        {
            schemas[id] = Failure(e.Message);
        }

        async Task<(ParsedSchema?, DecoderEntry?)> FetchAsync(SchemaRegistryClient source)
        {
            RegisteredSchema found = await id.FetchAsync(source, cancellation);
            if (owner is not null && await owner.FindRefusalAsync(source, id, found, cancellation) is { } refusal)
                refusals[id] = refusal;
            return (found.Schema, null);
        }

        (ParsedSchema?, DecoderEntry?) Failure(string reason) =>
            (null, new DecoderEntry { Problem = $"the schema {id} cannot be had: {reason}" });
    }

    /// <summary>Forgets why schemas did not fit: the registry, the ACLs or the table may have changed.</summary>
    public void ForgetProblems()
    {
        foreach (SchemaId id in refusals.Keys)
            schemas.Remove(id);
        foreach ((SchemaId, string?) key in entries.Keys.Where(each => refusals.ContainsKey(each.Id)).ToArray())
            entries.Remove(key);
        refusals.Clear();
        latest = null;
        foreach (SchemaId id in schemas.Where(static each => each.Value.Schema is null).Select(static each => each.Key).ToArray())
            schemas.Remove(id);
        foreach (DecoderEntry entry in entries.Values)
            entry.ForgetProblem();
    }

    private DecoderEntry EntryOf(SchemaId id, ParsedSchema schema, string? message)
    {
        if (entries.TryGetValue((id, message), out DecoderEntry? entry))
            return entry;
        if (entries.Count >= EntriesMax)
            entries.Clear();
        return entries[(id, message)] = Create(schema, message, refusals.GetValueOrDefault(id));
    }

    // Separate method, so that finding a known decoder allocates no closure.
    private DecoderEntry Create(ParsedSchema schema, string? message, string? refusal) =>
        DecoderEntry.Of(() => RecordDecoder.Of(schema, message, mapsConnectTypes), refusal);
}
