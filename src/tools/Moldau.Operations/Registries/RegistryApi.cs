using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Registry;
using Moldau.Schemas;

namespace Moldau.Operations.Registries;

/// <summary>Sends the requests of the command line and the console to a schema registry. Thread-safe.</summary>
internal sealed class RegistryApi(SchemaRegistryOptions options) : IDisposable
{
    /// <summary>Stands for the latest version that is not deleted.</summary>
    public const string Latest = "latest";

    /// <summary>The code for a subject without a compatibility level of its own.</summary>
    private const int NoLevel = 40408;

    private const int ParallelRequests = 16;

    private readonly RegistryHttp http = new(options);

    /// <summary>Returns the names of all subjects in order.</summary>
    /// <exception cref="SchemaRegistryException">The registry does not answer.</exception>
    public Task<string[]> SubjectsAsync(bool includeDeleted = false) =>
        GetAsync($"subjects?deleted={Flag(includeDeleted)}", static names =>
            names.EnumerateArray().Select(static name => name.GetString()!).Order(StringComparer.Ordinal).ToArray()
        );

    /// <summary>Returns the numbers of the versions of a subject.</summary>
    /// <exception cref="SchemaRegistryException">There is no such subject, or the registry does not answer.</exception>
    public Task<int[]> VersionsAsync(string subject, bool includeDeleted = false) =>
        GetAsync($"subjects/{Escape(subject)}/versions?deleted={Flag(includeDeleted)}", ReadNumbers);

    /// <summary>Returns the versions of a subject that are not deleted; none if there is no such subject.</summary>
    /// <exception cref="SchemaRegistryException">The registry does not answer.</exception>
    public async Task<int[]> LiveVersionsAsync(string subject)
    {
        try
        {
            return await VersionsAsync(subject);
        }
        catch (SchemaRegistryException e) when (e.Status == 404)
        {
            return [];
        }
    }

    /// <summary>Returns a version, also a deleted one.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="version">The number, or <see cref="Latest"/>.</param>
    /// <exception cref="SchemaRegistryException">There is no such version, or the registry does not answer.</exception>
    public Task<SubjectVersion> FindAsync(string subject, string version = Latest) =>
        GetAsync($"subjects/{Escape(subject)}/versions/{Escape(version)}{(version == Latest ? "" : "?deleted=true")}", SubjectVersion.Read);

    /// <summary>Returns versions in the order of their names and numbers.</summary>
    /// <exception cref="SchemaRegistryException">One of them does not exist, or the registry does not answer.</exception>
    public async Task<IReadOnlyList<SubjectVersion>> FindAsync(IEnumerable<(string Subject, string Version)> wanted)
    {
        List<SubjectVersion> found = [];
        foreach ((string Subject, string Version)[] chunk in wanted.Chunk(ParallelRequests))
            found.AddRange(await Task.WhenAll(chunk.Select(each => FindAsync(each.Subject, each.Version))));
        return found;
    }

    /// <summary>Returns the schema with an id, and one of the versions that have it.</summary>
    /// <param name="id">The id.</param>
    /// <param name="subject">A subject that has the schema, because contexts have ids of their own; null for the default context.</param>
    /// <exception cref="SchemaRegistryException">There is no such schema, or the registry does not answer.</exception>
    public async Task<SubjectVersion> FindAsync(int id, string? subject = null)
    {
        SchemaDocument schema = await GetAsync($"schemas/ids/{id}?subject={Escape(subject ?? "")}", SchemaDocument.Read);
        (string found, int version) = (await UsesAsync(id, subject)).FirstOrDefault(("", 0));
        return new SubjectVersion(found, version, schema with { Id = id });
    }

    /// <summary>Returns the versions that have a schema, also deleted ones.</summary>
    /// <inheritdoc cref="FindAsync(int, string?)" path="/param"/>
    /// <exception cref="SchemaRegistryException">There is no such schema, or the registry does not answer.</exception>
    public Task<(string Subject, int Version)[]> UsesAsync(int id, string? subject = null) =>
        GetAsync($"schemas/ids/{id}/versions?deleted=true&subject={Escape(subject ?? "")}", static uses =>
            uses.EnumerateArray()
                .Select(static use => (use.GetProperty("subject").GetString()!, use.GetProperty("version").GetInt32()))
                .ToArray()
        );

    /// <summary>Registers a schema, unless the subject has it, and returns its version.</summary>
    /// <exception cref="SchemaRegistryException">The registry refuses the schema, or does not answer.</exception>
    public async Task<SubjectVersion> RegisterAsync(string subject, SchemaDocument schema)
    {
        await http.SendAsync(HttpMethod.Post, $"subjects/{Escape(subject)}/versions", static _ => true, schema.Write());
        // Not all registries name the version in the response to a registration.
        return await http.SendAsync(HttpMethod.Post, $"subjects/{Escape(subject)}", SubjectVersion.Read, schema.Write());
    }

    /// <summary>Returns why a schema cannot be the next version of a subject; nothing if it can.</summary>
    /// <exception cref="SchemaRegistryException">There is no such subject, or the registry does not answer.</exception>
    public Task<string[]> CheckAsync(string subject, SchemaDocument schema) =>
        http.SendAsync(
            HttpMethod.Post,
            $"compatibility/subjects/{Escape(subject)}/versions?verbose=true",
            static result =>
                result.GetProperty("is_compatible").GetBoolean() ? []
                : result.TryGetProperty("messages", out JsonElement messages)
                    ? messages.EnumerateArray().Select(static message => message.GetString()!).ToArray()
                : ["the registry gives no reason"],
            schema.Write()
        );

    /// <summary>Returns the compatibility level of a subject, and whether it is its own.</summary>
    /// <param name="subject">The subject; null for the level of the registry.</param>
    /// <exception cref="SchemaRegistryException">The registry does not answer.</exception>
    public async Task<(string Level, bool IsOwn)> LevelAsync(string? subject)
    {
        try
        {
            return (await GetAsync(ConfigOf(subject), ReadLevel), true);
        }
        catch (SchemaRegistryException e) when (e.RegistryCode == NoLevel && subject is not null)
        {
            // Who may see the subject need not see the settings of the registry.
            return (await GetAsync($"{ConfigOf(subject)}?defaultToGlobal=true", ReadLevel), false);
        }
    }

    /// <summary>Sets the compatibility level of a subject.</summary>
    /// <param name="subject">The subject; null for the level of the registry.</param>
    /// <param name="level">The level, which is a word; null to delete that of the subject, so that the level of the registry applies.</param>
    /// <exception cref="SchemaRegistryException">The registry refuses the level, or does not answer.</exception>
    public Task SetLevelAsync(string? subject, string? level) =>
        level is null
            ? http.SendAsync(HttpMethod.Delete, ConfigOf(subject), static _ => true)
            : http.SendAsync(
                HttpMethod.Put,
                ConfigOf(subject),
                static _ => true,
                Encoding.UTF8.GetBytes($$"""{"compatibility":"{{level}}"}""")
            );

    /// <summary>Deletes a version, or all of a subject, and returns their numbers.</summary>
    /// <param name="subject">The subject.</param>
    /// <param name="version">The version; null for all.</param>
    /// <param name="isPermanent">Whether to delete what is deleted already, so that its id leads to nothing.</param>
    /// <exception cref="SchemaRegistryException">There is no such version, it is in use, or the registry does not answer.</exception>
    public Task<int[]> DeleteAsync(string subject, string? version, bool isPermanent) =>
        http.SendAsync(
            HttpMethod.Delete,
            $"subjects/{Escape(subject)}{(version is null ? "" : $"/versions/{Escape(version)}")}?permanent={Flag(isPermanent)}",
            ReadNumbers
        );

    /// <summary>Sends any request, as a <see cref="Declarative.RegistryCall"/>.</summary>
    public async Task<JsonElement?> CallAsync(HttpMethod method, string path, JsonObject? body)
    {
        try
        {
            return await http.SendAsync(
                method,
                path,
                static answer => answer,
                body is null ? null : Encoding.UTF8.GetBytes(body.ToJsonString())
            );
        }
        // A 404 without the code of a registry comes from a wrong address.
        catch (SchemaRegistryException e) when (e is { Status: 404, RegistryCode: > 404 })
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => http.Dispose();

    private async Task<T> GetAsync<T>(string path, Func<JsonElement, T> read)
    {
        try
        {
            return await http.SendAsync(HttpMethod.Get, path, read);
        }
        catch (SchemaException e)
        {
            throw new SchemaRegistryException(200, 0, $"{path}: {e.Message}", e);
        }
    }

    // The deletion of a version returns one number, all others return several.
    private static int[] ReadNumbers(JsonElement response) =>
        response.ValueKind == JsonValueKind.Array
            ? [.. response.EnumerateArray().Select(static number => number.GetInt32())]
            : [response.GetInt32()];

    private static string ReadLevel(JsonElement config) => config.GetProperty("compatibilityLevel").GetString()!;

    private static string ConfigOf(string? subject) => subject is null ? "config" : $"config/{Escape(subject)}";

    private static string Escape(string name) => Uri.EscapeDataString(name);

    private static string Flag(bool value) => value ? "true" : "false";
}
