using System.Text.Json;
using Moldau.Registry.Operations;
using Moldau.Registry.State;
using Moldau.Registry.Storage;
using Moldau.Schemas.Tags;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Rest;

/// <summary>Handles <c>/subjects</c>.</summary>
internal sealed class SubjectRoutes(RequestScope scope, RequestTarget target, RegistryRequest request)
{
    /// <exception cref="RegistryException">The request is refused.</exception>
    public string Handle() =>
        (request.Method, target.Path) switch
        {
            ("GET", [_]) => JsonObjectText.TextsOf(target.Page(ListSubjects())),
            ("POST", [_, _]) => Find(target.Subject),
            ("DELETE", [_, _]) => WriteNumbers(new Deletion(scope).DeleteSubject(target.Subject, target.Flag("permanent"))),
            ("GET", [_, _, "versions"]) => WriteNumbers(target.Page(ListVersions(target.Subject))),
            ("POST", [_, _, "versions"]) => Register(target.Subject),
            ("GET", [_, _, "metadata"]) => FindByMetadata(target.Subject),
            ("GET", [_, _, "versions", var version]) => WriteVersion(FindVersion(version, target.Flag("deleted"))),
            ("GET", [_, _, "versions", var version, "schema"]) => SchemaRoutes.Format(
                scope,
                target,
                FindVersion(version, target.Flag("deleted"))
            ),
            ("GET", [_, _, "versions", var version, "referencedby"]) => WriteNumbers(target.Page(ListUsers(FindVersion(version, true)))),
            ("POST", [_, _, "versions", var version, "tags"]) => ChangeTags(FindVersion(version, false)),
            ("DELETE", [_, _, "versions", var version]) =>
                $"{new Deletion(scope).DeleteVersion(target.Subject, Router.ReadVersion(version), target.Flag("permanent"))}",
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

        SubjectName[] used = [.. content.References.Select(reference => SubjectName.Read(reference.Subject).Within(subject.Context))];
        scope.Check(RegistryOperation.Read, used);
        IReadOnlyList<SchemaTags> added = TagFields.Read(body, "schemaTagsToAdd"),
            removed = TagFields.Read(body, "schemaTagsToRemove");
        return new RegistrationRequest(
            new TagChange(scope).Change(subject, content, added, removed),
            // The version is noted in the metadata, because the tags begin with it.
            body.FindInt("version") ?? (added.Count + removed.Count > 0 ? -1 : 0),
            body.FindInt("id") ?? -1,
            body.Flag("propagateSchemaTags")
        );
    }

    private static string WriteNumbers(IEnumerable<int> numbers) => JsonObjectText.ArrayOf(numbers.Select(static number => $"{number}"));

    private IEnumerable<string> ListSubjects()
    {
        Func<SubjectName, bool> isWanted = target.SubjectFilter(target.Context == SubjectName.DefaultContext ? ":*:" : "");
        return scope
            .State.AllVersions.Where(entry => isWanted(entry.Subject) && scope.MayRead(entry.Subject))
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
        return EntryText.WriteRegistered(entry, SchemaRoutes.Format(scope, target, entry));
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
        SchemaEntry? entry = search.Find(subject, wanted.Content, isNormal, target.Flag("deleted"));
        foreach (SubjectName other in InOtherContexts(subject).TakeWhile(_ => entry is null))
        {
            scope.Budget.Spend(request.Body.Length);
            entry = search.Find(other, wanted.Content, isNormal, target.Flag("deleted"));
        }

        entry ??= new ReducedSearch(scope, isNormal).Find(subject, wanted.Content, target.Flag("deleted"));
        return WriteVersion(entry ?? throw NoMatchIn(subject));
    }

    private string FindByMetadata(SubjectName subject)
    {
        (string Key, string Value)[] wanted = [.. target.Texts("key").Zip(target.Texts("value"))];
        SchemaEntry? found = scope
            .State.VersionsOf(subject)
            .FindLast(entry => (!entry.IsDeleted || target.Flag("deleted")) && HasProperties(entry, wanted));
        return WriteVersion(found ?? throw NoMatchIn(subject));
    }

    private RegistryException NoMatchIn(SubjectName subject) =>
        scope.State.HasSubject(subject, target.Flag("deleted"))
            ? RegistryException.SchemaNotFound()
            : RegistryException.SubjectNotFound(subject);

    private bool HasProperties(SchemaEntry entry, (string Key, string Value)[] wanted)
    {
        if (entry.Content.Metadata is not { } metadata)
            return false;
        scope.Budget.Spend(metadata.Length + wanted.Length);
        return JsonElement.Parse(metadata).Find("properties", JsonValueKind.Object) is { } properties
            && properties
                .EnumerateObject()
                .Select(static property => (property.Name, property.Value.ToString()))
                .ToHashSet()
                .IsSupersetOf(wanted);
    }

    private SchemaEntry FindVersion(string text, bool includeDeleted)
    {
        SubjectName subject = target.Subject;
        int version = Router.ReadVersion(text);
        SchemaEntry? entry = InOtherContexts(subject)
            .Prepend(subject)
            .Select(each => FindVersion(each, version, includeDeleted))
            .FirstOrDefault(static found => found is not null);
        return entry
            ?? throw (
                scope.State.HasSubject(subject, includeDeleted)
                    ? RegistryException.VersionNotFound(version)
                    : RegistryException.SubjectNotFound(subject)
            );
    }

    private SchemaEntry? FindVersion(SubjectName subject, int version, bool includeDeleted) =>
        version == -1 ? scope.State.LatestOf(subject)
        : scope.State.Find(subject, version) is { } entry && (includeDeleted || !entry.IsDeleted) ? entry
        : null;

    // A subject without a context is also found in another one.
    private IEnumerable<SubjectName> InOtherContexts(SubjectName subject) =>
        subject.IsDefaultContext ? scope.State.Contexts.Select(subject.Within).Where(other => !scope.State.VersionsOf(other).IsEmpty) : [];

    private IEnumerable<int> ListUsers(SchemaEntry entry) =>
        scope
            .State.Schemas.FindUsers(entry.Subject, entry.Version, target.Flag("deleted"))
            .Where(user => scope.MayRead(user.Subject))
            .Select(static user => user.Id)
            .Distinct()
            .Order();

    private string WriteVersion(SchemaEntry entry) =>
        EntryText.Write(
            entry,
            SchemaRoutes.Format(scope, target, entry),
            SchemaRoutes.IsQualified(target),
            tags: TagFields.Find(scope, target, entry),
            withOffset: target.Flag("offset")
        );
}
