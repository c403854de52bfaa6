using System.Collections.Concurrent;
using Moldau.Client.Schemas.Registry;
using Moldau.Client.Schemas.Wire;
using Moldau.Schemas;

namespace Moldau.Client.Schemas;

/// <summary>
/// Represents a schema registry that speaks Confluent's REST API, and creates the serializers of its schemas. Everything it returns is kept, so
/// that a program asks once for each schema. Thread-safe.
/// </summary>
/// <example><code>
/// using var registry = new SchemaRegistryClient("http://localhost:8081");
/// SerdeSet serdes = SerdeSet.Default.With(registry.Json(ShopJson.Default.Order));
/// </code></example>
public sealed class SchemaRegistryClient : IDisposable
{
    private readonly RegistryHttp http;
    private readonly RequestCache<(string Subject, string Text), int> ids = new();
    private readonly RequestCache<(string Subject, string Text), int> versions = new();
    private readonly RequestCache<SchemaIdentifier, RegisteredSchema> schemas = new();
    private readonly RequestCache<string, RegisteredSchema> latest = new();
    private readonly RequestCache<SchemaIdentifier, SchemaDocument> documents = new();

    // The ids in records that the registry does not know.
    private readonly ConcurrentDictionary<SchemaIdentifier, bool> foreign = new();

    /// <summary>Initializes a client.</summary>
    /// <exception cref="FormatException">A keystore or truststore of <see cref="SchemaRegistryOptions.Tls"/> cannot be read.</exception>
    public SchemaRegistryClient(SchemaRegistryOptions options)
    {
        Options = options;
        http = new RegistryHttp(options);
        Drafts = new SchemaDrafts(this);
    }

    /// <summary>Initializes a client for a comma-separated list of addresses, such as <c>http://localhost:8081</c>.</summary>
    /// <exception cref="FormatException">An address is invalid.</exception>
    public SchemaRegistryClient(string addresses)
        : this(SchemaRegistryOptions.For(addresses)) { }

    /// <summary>Gets the options.</summary>
    public SchemaRegistryOptions Options { get; }

    internal SchemaDrafts Drafts { get; }

    /// <summary>Creates a client from properties with Confluent's names, see <see cref="SchemaRegistryOptions.From"/>.</summary>
    /// <exception cref="FormatException">The address is missing, or a property has an invalid value.</exception>
    public static SchemaRegistryClient Create(KafkaProperties properties) => new(SchemaRegistryOptions.From(properties));

    /// <summary>Registers a schema, unless the subject has it, and returns its id.</summary>
    /// <exception cref="SchemaRegistryException">The registry refuses the schema, or does not answer.</exception>
    public Task<int> RegisterAsync(
        string subject,
        ParsedSchema schema,
        IReadOnlyList<SchemaReference>? references = null,
        CancellationToken cancellation = default
    ) =>
        ids.GetAsync(
            (subject, schema.Text),
            () => SendAsync($"subjects/{Escape(subject)}/versions", "id", schema, references),
            cancellation
        );

    /// <summary>Returns the id of a schema that the subject has.</summary>
    /// <exception cref="SchemaRegistryException">The subject does not have it, or the registry does not answer.</exception>
    public Task<int> FindIdAsync(
        string subject,
        ParsedSchema schema,
        IReadOnlyList<SchemaReference>? references = null,
        CancellationToken cancellation = default
    ) =>
        ids.GetAsync(
            (subject, schema.Text),
            () => SchemaLookUp.FindAsync(schema, form => SendAsync($"subjects/{Escape(subject)}", "id", form, references)),
            cancellation
        );

    /// <summary>Returns the schema with an id.</summary>
    /// <exception cref="SchemaRegistryException">There is none, or the registry does not answer.</exception>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public Task<RegisteredSchema> GetAsync(int id, CancellationToken cancellation = default) =>
        GetAsync(new SchemaIdentifier(id, default), cancellation);

    /// <summary>Returns the schema with a global id.</summary>
    /// <exception cref="SchemaRegistryException">There is none, or the registry does not answer.</exception>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public Task<RegisteredSchema> GetAsync(Guid id, CancellationToken cancellation = default) =>
        GetAsync(new SchemaIdentifier(-1, id), cancellation);

    /// <summary>Returns the subjects that have the schema with an id, also in a deleted version. They are asked for each time.</summary>
    /// <exception cref="SchemaRegistryException">There is no such schema, or the registry does not answer.</exception>
    public Task<IReadOnlyList<string>> GetSubjectsAsync(int id, CancellationToken cancellation = default) =>
        ReadSubjectsAsync(id, "").WaitAsync(cancellation);

    /// <summary>Returns the subjects of all contexts that have the schema with a global id. They are asked for each time.</summary>
    /// <exception cref="SchemaRegistryException">There is no such schema, or the registry does not answer.</exception>
    public async Task<IReadOnlyList<string>> GetSubjectsAsync(Guid id, CancellationToken cancellation = default)
    {
        (string? Context, int Id)[] places = await http.SendAsync(
            HttpMethod.Get,
            $"schemas/guids/{id}/ids",
            static response =>
                response
                    .EnumerateArray()
                    .Select(static each => (each.GetProperty("context").GetString(), each.GetProperty("id").GetInt32()))
                    .ToArray(),
            cancellation: cancellation
        );
        List<string> subjects = [];
        foreach ((string? context, int number) in places)
            subjects.AddRange(await ReadSubjectsAsync(number, $"&subject={Escape($":{context}:")}").WaitAsync(cancellation));
        return subjects;
    }

    /// <summary>Returns the latest version of a subject. It is asked for once.</summary>
    /// <exception cref="SchemaRegistryException">The subject does not exist, or the registry does not answer.</exception>
    /// <exception cref="SchemaException">The schema is invalid.</exception>
    public Task<RegisteredSchema> GetLatestAsync(string subject, CancellationToken cancellation = default) =>
        latest.GetAsync(subject, () => ReadAsync($"subjects/{Escape(subject)}/versions/latest", -1), cancellation);

    /// <summary>Registers a schema that others use, and returns the reference to it.</summary>
    /// <param name="name">The name by which other schemas refer to it, which is also its subject.</param>
    /// <exception cref="SchemaRegistryException">The registry refuses the schema, or does not answer.</exception>
    public async Task<SchemaReference> RegisterReferenceAsync(
        string name,
        ParsedSchema schema,
        IReadOnlyList<SchemaReference>? references = null,
        CancellationToken cancellation = default
    )
    {
        await RegisterAsync(name, schema, references, cancellation);
        return await FindReferenceAsync(name, schema, references, cancellation);
    }

    /// <summary>Closes the connections.</summary>
    public void Dispose() => http.Dispose();

    /// <summary>Returns the reference to a schema that others use, and that is registered under its name.</summary>
    /// <exception cref="SchemaRegistryException">The subject does not have it, or the registry does not answer.</exception>
    internal async Task<SchemaReference> FindReferenceAsync(
        string name,
        ParsedSchema schema,
        IReadOnlyList<SchemaReference>? references,
        CancellationToken cancellation
    ) =>
        new(
            name,
            name,
            await versions.GetAsync(
                (name, schema.Text),
                () => SchemaLookUp.FindAsync(schema, form => SendAsync($"subjects/{Escape(name)}", "version", form, references)),
                cancellation
            )
        );

    /// <summary>Returns a schema if it was asked for before.</summary>
    internal bool TryGet(SchemaIdentifier id, out RegisteredSchema schema) => schemas.TryGet(id, out schema);

    internal Task<RegisteredSchema> GetAsync(SchemaIdentifier id, CancellationToken cancellation) =>
        schemas.GetAsync(id, () => ReadAsync(id.Path, id.Id, documents.TryGet(id, out SchemaDocument known) ? known : null), cancellation);

    /// <summary>Checks the rules of a schema. Completes at once if they are known.</summary>
    /// <exception cref="DataContractException">A rule is neither executed nor waived.</exception>
    /// <exception cref="SchemaRegistryException">The registry does not answer, or does not know the id of a writer.</exception>
    internal async ValueTask CheckRulesAsync(SchemaIdentifier id, bool writes, CancellationToken cancellation)
    {
        if (schemas.TryGet(id, out RegisteredSchema schema))
            schema.Contract.Check(id, writes, Options);
        else if (documents.TryGet(id, out SchemaDocument document))
            document.Contract.Check(id, writes, Options);
        else if (writes || !foreign.ContainsKey(id))
            (await FindAsync(id, writes, cancellation))?.Contract.Check(id, writes, Options);
    }

    // The id was given to a writer, so a node that does not know it may only be behind, and is asked again.
    private async Task<SchemaDocument?> FindAsync(SchemaIdentifier id, bool writes, CancellationToken cancellation)
    {
        try
        {
            return await documents.GetAsync(
                id,
                () => http.SendAsync(HttpMethod.Get, id.Path, SchemaDocument.Read, mustExist: true),
                cancellation
            );
        }
        catch (SchemaRegistryException e) when (!e.IsServiceFailure)
        {
            if (writes)
                throw new SchemaRegistryException(
                    e.Status,
                    e.RegistryCode,
                    $"the registry has returned the id of a schema, but does not know it yet, so its rules cannot be checked: {e.Message}",
                    e
                )
                {
                    IsBehind = true,
                };
            // JSON and Protobuf can be read without their schema, also if it is from another registry.
            if (foreign.Count >= Limits.CachedSchemas)
                foreign.Clear();
            foreign[id] = true;
            return null;
        }
    }

    private static string Escape(string subject) => Uri.EscapeDataString(subject);

    private Task<int> SendAsync(string path, string result, ParsedSchema schema, IReadOnlyList<SchemaReference>? references) =>
        http.SendAsync(
            HttpMethod.Post,
            path + (Options.Normalize ? "?normalize=true" : ""),
            response => response.GetProperty(result).GetInt32(),
            Write(schema, references)
        );

    private static byte[] Write(ParsedSchema schema, IReadOnlyList<SchemaReference>? references) =>
        new SchemaDocument(schema.Type, schema.Text, references ?? []).Write();

    // More registries have the versions of an id than its subjects.
    private Task<IReadOnlyList<string>> ReadSubjectsAsync(int id, string query) =>
        http.SendAsync<IReadOnlyList<string>>(HttpMethod.Get, $"schemas/ids/{id}/versions?deleted=true{query}", static response =>
            [.. response.EnumerateArray().Select(static version => version.GetProperty("subject").GetString()).OfType<string>().Distinct()]
        );

    private async Task<RegisteredSchema> ReadAsync(string path, int id, SchemaDocument? known = null)
    {
        SchemaDocument response = known ?? await http.SendAsync(HttpMethod.Get, path, SchemaDocument.Read);
        List<ReferencedSchema> used = [];
        Dictionary<string, string> subjects = new(StringComparer.Ordinal);
        await CollectAsync(response.References, used, subjects);
        return new RegisteredSchema(
            response.Id ?? id,
            ParsedSchema.Parse(response.Type, response.Text, used, isNew: false),
            response.References
        )
        {
            UsedSubjects = subjects.Values.Distinct().ToArray(),
            Contract = response.Contract,
        };
    }

    // The subjects are by the names of their references.
    private async Task CollectAsync(
        IReadOnlyList<SchemaReference> references,
        List<ReferencedSchema> used,
        Dictionary<string, string> subjects
    )
    {
        foreach (SchemaReference reference in references)
        {
            if (!subjects.TryAdd(reference.Name, reference.Subject))
                continue;
            if (subjects.Count > Limits.References)
                throw new SchemaException($"the schema uses more than {Limits.References} others");
            string path = $"subjects/{Escape(reference.Subject)}/versions/{reference.Version}?deleted=true";
            SchemaDocument response = await http.SendAsync(HttpMethod.Get, path, SchemaDocument.Read);
            await CollectAsync(response.References, used, subjects);
            used.Add(new ReferencedSchema(reference.Name, response.Text));
        }
    }
}
