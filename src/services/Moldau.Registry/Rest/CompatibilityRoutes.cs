using Moldau.Registry.Operations;
using Moldau.Registry.State;
using Moldau.Registry.Storage;

namespace Moldau.Registry.Rest;

/// <summary>Handles <c>/compatibility</c>.</summary>
internal sealed class CompatibilityRoutes(RequestScope scope, RequestTarget target, RegistryRequest request)
{
    /// <exception cref="RegistryException">The request is refused.</exception>
    public string Handle() =>
        (request.Method, target.Path) switch
        {
            ("POST", [_, _, _, "versions"]) => Compare(target.Subject, null),
            ("POST", [_, _, _, "versions", var version]) => Compare(target.Subject, Router.ReadVersion(version)),
            (_, [_, _, _, "versions"] or [_, _, _, "versions", _]) => throw RegistryException.MethodNotAllowed(),
            _ => throw RegistryException.NotFound(),
        };

    private string Compare(SubjectName subject, int? version)
    {
        SchemaEntry[] versions = [.. scope.State.VersionsOf(subject).Where(static entry => !entry.IsDeleted)];
        if (version is { } number)
            versions = number == -1 ? versions[^Math.Min(1, versions.Length)..] : [.. versions.Where(entry => entry.Version == number)];
        if (version > 0 && versions.Length == 0)
            throw RegistryException.VersionNotFound(version.Value);
        bool isVerbose = target.Flag("verbose");
        IReadOnlyList<string> problems;
        try
        {
            problems = FindProblems(subject, versions);
        }
        catch (RegistryException error) when (isVerbose && error.IsInvalidSchema)
        {
            problems = [error.Message];
        }

        JsonObjectText text = new JsonObjectText().Add("is_compatible", problems.Count == 0);
        return (isVerbose ? text.AddJson("messages", JsonObjectText.TextsOf(problems)) : text).ToString();
    }

    private IReadOnlyList<string> FindProblems(SubjectName subject, SchemaEntry[] versions)
    {
        SettingTable config = scope.ConfigOf(subject);
        SchemaContent content = SubjectRoutes.ReadSchema(scope, subject, request).Content;
        if (string.IsNullOrWhiteSpace(content.Text))
            throw RegistryException.InvalidSchema("Empty schema");
        SizedSchema schema = scope.Parser.ParseNew(subject, content, config);
        if (target.Flag("normalize") || config.IsTrue("normalize"))
            schema = scope.Parser.Normalize(schema);
        return new Registration(scope).FindProblems(config, schema, content.Metadata, versions);
    }
}
