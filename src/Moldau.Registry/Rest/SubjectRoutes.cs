using System.Text.Json;
using Moldau.Registry.Operations;
using Moldau.Registry.State;
using Moldau.Registry.Storage;
using Moldau.Schemas.Tags;

namespace Moldau.Registry.Rest;

/// <summary>Handles <c>/subjects</c>.</summary>
internal sealed class SubjectRoutes(RequestScope scope, RequestTarget target, RegistryRequest request)
{
    /// <exception cref="RegistryException">The request is refused.</exception>
    public string Handle() =>
        (request.Method, target.Path) switch
        {
            ("GET", [_]) => JsonObjectText.TextsOf(target.Page(ListSubjects())),
            ("POST", [_, var subject]) => Find(target.Subject(subject)),
            ("DELETE", [_, var subject]) => WriteNumbers(
                new Deletion(scope).DeleteSubject(target.Subject(subject), target.Flag("permanent"))
            ),
            ("GET", [_, var subject, "versions"]) => WriteNumbers(target.Page(ListVersions(target.Subject(subject)))),
            ("POST", [_, var subject, "versions"]) => Register(target.Subject(subject)),
            ("GET", [_, var subject, "metadata"]) => FindByMetadata(target.Subject(subject)),
            ("GET", [_, var subject, "versions", var version]) => WriteVersion(FindVersion(subject, version, target.Flag("deleted"))),
            ("GET", [_, var subject, "versions", var version, "schema"]) => SchemaRoutes.Format(
                scope,
                target,
                FindVersion(subject, version, target.Flag("deleted"))
            ),
            ("GET", [_, var subject, "versions", var version, "referencedby"]) => WriteNumbers(
                target.Page(ListUsers(FindVersion(subject, version, true)))
            ),
            ("POST", [_, var subject, "versions", var version, "tags"]) => ChangeTags(FindVersion(subject, version, false)),
            ("DELETE", [_, var subject, "versions", var version]) =>
                $"{new Deletion(scope).DeleteVersion(target.Subject(subject), Router.ReadVersion(version), target.Flag("permanent"))}",
            (_, [_] or [_, _] or [_, _, "versions"] or [_, _, "versions", _]) => throw RegistryException.MethodNotAllowed(),
            _ => throw RegistryException.NotFound(),
        };

    /// <summary>Reads the schema in the body of a request.</summary>
    /// <exception cref="RegistryException">The body is damaged, or the schema uses others that the sender may not read.</exception>
    public static RegistrationRequest ReadSchema(RequestScope scope, SubjectName subject, RegistryRequest request)
    {
        JsonElement body = Router.ReadBody(request);
        SchemaContent content;
        try
        {
            content = SchemaFormat.ReadContent(body) with
            {
                Metadata = RequestFields.MetadataOf(body, "metadata"),
                RuleSet = RequestFields.RuleSetOf(body, "ruleSet"),
            };
        }
        catch (JsonException error)
        {
            throw RegistryException.InvalidSchema($"Invalid schema, details: {error.Message}");
        }

        scope.Check(RegistryOperation.Read, content.References.Select(reference => subject.Find(reference.Subject)));
        IReadOnlyList<SchemaTags> added = TagFields.Read(body, "schemaTagsToAdd"),
            removed = TagFields.Read(body, "schemaTagsToRemove");
        return new RegistrationRequest(
            new TagChange(scope).Change(subject, content, added, removed),
            // The version is noted in the metadata, because the tags begin with it.
            JsonFields.NumberOf(body, "version") ?? (added.Count + removed.Count > 0 ? -1 : 0),
            JsonFields.NumberOf(body, "id") ?? -1
        );
    }

    private static string WriteNumbers(IEnumerable<int> numbers) => JsonObjectText.ArrayOf(numbers.Select(static number => $"{number}"));

    private IEnumerable<string> ListSubjects()
    {
        string prefix = target.Text("subjectPrefix") ?? (target.Context == SubjectName.DefaultContext ? ":*:" : "");
        bool isEverywhere = prefix.StartsWith(":*:", StringComparison.Ordinal);
        SubjectName start = isEverywhere ? new SubjectName("", prefix[3..]) : target.Subject(prefix);
        return scope
            .State.AllVersions.Where(entry =>
                (isEverywhere || entry.Subject.Context == start.Context)
                && entry.Subject.Name.StartsWith(start.Name, StringComparison.Ordinal)
                && scope.MayRead(entry.Subject)
            )
            .GroupBy(static entry => entry.Subject.FullName, static entry => entry.IsDeleted)
            .Where(group => IsListed(group.All(static isDeleted => isDeleted)))
            .Select(static group => group.Key);
    }

    private bool IsListed(bool isDeleted) => target.Flag("deletedOnly") ? isDeleted : !isDeleted || target.Flag("deleted");

    private IEnumerable<int> ListVersions(SubjectName subject)
    {
        if (!scope.State.HasSubject(subject, target.Flag("deleted") || target.Flag("deletedOnly")))
            throw RegistryException.SubjectNotFound(subject);
        bool isSigned = target.Flag("deletedAsNegative");
        return scope
            .State.VersionsOf(subject)
            .Where(entry => isSigned || IsListed(entry.IsDeleted))
            .Select(entry => isSigned && entry.IsDeleted ? -entry.Version : entry.Version);
    }

    private string Register(SubjectName subject)
    {
        if (!subject.IsValid(isSetting: false))
            throw RegistryException.InvalidSubject(subject.FullName);
        SchemaEntry entry = new Registration(scope).Register(
            subject,
            ReadSchema(scope, subject, request),
            target.Flag("normalize"),
            target.Flag("force")
        );
        return EntryText.WriteRegistered(entry);
    }

    private string ChangeTags(SchemaEntry entry)
    {
        JsonElement body = Router.ReadBody(request);
        return EntryText.WriteRegistered(
            new TagChange(scope).Register(entry, TagFields.Read(body, "tagsToAdd"), TagFields.Read(body, "tagsToRemove"), body)
        );
    }

    private string Find(SubjectName subject)
    {
        RegistrationRequest wanted = ReadSchema(scope, subject, request);
        bool isNormal = target.Flag("normalize") || scope.ConfigOf(subject).IsTrue("normalize");
        SchemaSearch search = new(scope);
        // A subject without a context is also found in another one.
        SchemaEntry? entry = search.Find(subject, wanted.Content, isNormal, target.Flag("deleted"));
        foreach (string context in entry is null && subject.IsDefaultContext ? scope.State.Contexts : [])
            entry ??= search.Find(subject with { Context = context }, wanted.Content, isNormal, target.Flag("deleted"));
        entry ??= new ReducedSearch(scope, isNormal).Find(subject, wanted.Content, target.Flag("deleted"));
        if (entry is null)
            throw scope.State.HasSubject(subject, target.Flag("deleted"))
                ? RegistryException.SchemaNotFound()
                : RegistryException.SubjectNotFound(subject);
        return WriteVersion(entry);
    }

    private string FindByMetadata(SubjectName subject)
    {
        (string Key, string Value)[] wanted = [.. target.Texts("key").Zip(target.Texts("value"))];
        SchemaEntry? found = scope
            .State.VersionsOf(subject)
            .Where(entry => (!entry.IsDeleted || target.Flag("deleted")) && HasProperties(entry, wanted))
            .LastOrDefault();
        if (found is null)
            throw scope.State.HasSubject(subject, target.Flag("deleted"))
                ? RegistryException.SchemaNotFound()
                : RegistryException.SubjectNotFound(subject);
        return WriteVersion(found);
    }

    private static bool HasProperties(SchemaEntry entry, (string Key, string Value)[] wanted) =>
        entry.Content.Metadata is { } metadata
        && JsonElement.Parse(metadata).TryGetProperty("properties", out JsonElement properties)
        && properties.ValueKind == JsonValueKind.Object
        && Array.TrueForAll(wanted, pair => properties.TryGetProperty(pair.Key, out JsonElement value) && value.ToString() == pair.Value);

    private SchemaEntry FindVersion(string name, string text, bool includeDeleted)
    {
        SubjectName subject = target.Subject(name);
        int version = Router.ReadVersion(text);
        SchemaEntry? entry = FindVersion(subject, version, includeDeleted);
        // A subject without a context is also found in another one.
        foreach (string context in entry is null && subject.IsDefaultContext ? scope.State.Contexts : [])
            entry ??= FindVersion(subject with { Context = context }, version, includeDeleted);
        return entry
            ?? throw (
                scope.State.HasSubject(subject, includeDeleted)
                    ? RegistryException.VersionNotFound(version)
                    : RegistryException.SubjectNotFound(subject)
            );
    }

    private SchemaEntry? FindVersion(SubjectName subject, int version, bool includeDeleted) =>
        version == -1 ? scope.State.VersionsOf(subject).LastOrDefault(static entry => !entry.IsDeleted)
        : scope.State.Find(subject, version) is { } entry && (includeDeleted || !entry.IsDeleted) ? entry
        : null;

    private IEnumerable<int> ListUsers(SchemaEntry entry) =>
        scope
            .State.Schemas.FindUsers(entry.Subject, entry.Version, target.Flag("deleted"))
            .Where(user => scope.MayRead(user.Subject))
            .Select(static user => user.Id)
            .Distinct()
            .Order();

    private string WriteVersion(SchemaEntry entry) => EntryText.Write(entry, SchemaRoutes.Format(scope, target, entry));
}
