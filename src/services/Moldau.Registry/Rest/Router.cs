using System.Globalization;
using System.Text.Json;
using Moldau.Registry.Operations;
using Moldau.Registry.State;
using Moldau.Registry.Storage;
using Moldau.Schemas;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Rest;

/// <summary>Calls the operation that a request means.</summary>
internal sealed class Router(RequestScope scope)
{
    // Metadata and settings are copied into records, which cannot be read with more than 64 levels. A schema is one string.
    private const int BodyDepthMax = 32;

    /// <summary>Returns the body of the response.</summary>
    /// <exception cref="RegistryException">The request is refused.</exception>
    public string Handle(RegistryRequest request)
    {
        if (request.Body.Length > scope.Options.BodyMax)
            throw RegistryException.TooLarge($"the request has more than {scope.Options.BodyMax} characters");
        RequestTarget target = new(request.Target);
        FollowAlias(target);
        RequestPermissions.Check(scope, request.Method, target);
        return target.Path switch
        {
            [] => "{}",
            ["subjects", ..] => new SubjectRoutes(scope, target, request).Handle(),
            ["schemas", ..] => new SchemaRoutes(scope, target, request).Handle(),
            ["compatibility", "subjects", ..] => new CompatibilityRoutes(scope, target, request).Handle(),
            ["config"] or ["config", _] => HandleConfig(request, target, target.Subject),
            ["mode"] or ["mode", _] => HandleMode(request, target, target.Subject),
            ["contexts", ..] => HandleContexts(request, target),
            // Associations of topics and subjects, which this registry does not have.
            ["associations", "resources", _, _] when request.Method == "GET" => "[]",
            ["v1", "metadata", "id"] => WriteClusterId(),
            ["v1", "metadata", "version"] => new JsonObjectText().Add("version", scope.Options.Version).Add("commitId", "").ToString(),
            _ => throw RegistryException.NotFound(),
        };
    }

    /// <summary>Reads the body of a request, which must be an object.</summary>
    /// <exception cref="RegistryException">It is none.</exception>
    public static JsonElement ReadBody(RegistryRequest request)
    {
        try
        {
            JsonElement body = JsonText.Parse(request.Body);
            if (IsDeeper(body, BodyDepthMax))
                throw RegistryException.BadRequest($"The body of the request has more than {BodyDepthMax} levels");
            return body.ValueKind == JsonValueKind.Object
                ? body
                : throw RegistryException.BadRequest("The body of the request must be a JSON object");
        }
        catch (SchemaException)
        {
            throw RegistryException.BadRequest("The body of the request is no valid JSON");
        }
    }

    /// <summary>Reads the number of a version: -1 for the latest one.</summary>
    /// <exception cref="RegistryException">It is none.</exception>
    public static int ReadVersion(string text)
    {
        if (text.Trim().Equals("latest", StringComparison.OrdinalIgnoreCase))
            return -1;
        bool isNumber = int.TryParse(text.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int version);
        return isNumber && version is > 0 or -1 ? version : throw RegistryException.InvalidVersion(text);
    }

    private static bool IsDeeper(JsonElement value, int levels) =>
        value.ValueKind switch
        {
            JsonValueKind.Object => levels == 0 || value.EnumerateObject().Any(property => IsDeeper(property.Value, levels - 1)),
            JsonValueKind.Array => levels == 0 || value.EnumerateArray().Any(item => IsDeeper(item, levels - 1)),
            _ => false,
        };

    // A subject can be another name of a second one.
    private void FollowAlias(RequestTarget target)
    {
        if (target.Path is not (["subjects", _, ..] or ["compatibility", "subjects", _, ..]))
            return;
        if (scope.State.Settings.FindConfig(target.Subject)?.TextOf("alias") is not { Length: > 0 } alias)
            return;
        // The answer names the second subject, also if it is a refusal.
        scope.Check(RegistryOperation.Read, target.Subject);
        target.Subject = SubjectName.Read(alias).Within(target.Subject.Context);
    }

    private string HandleConfig(RegistryRequest request, RequestTarget target, SubjectName subject)
    {
        ConfigChange change = new(scope);
        return request.Method switch
        {
            "GET" => change.Get(subject, target.Flag("defaultToGlobal")),
            "PUT" => change.Update(subject, ReadBody(request)),
            "DELETE" => change.Delete(subject),
            _ => throw RegistryException.MethodNotAllowed(),
        };
    }

    private string HandleMode(RegistryRequest request, RequestTarget target, SubjectName subject)
    {
        ModeChange change = new(scope);
        return request.Method switch
        {
            "GET" => change.Get(subject, target.Flag("defaultToGlobal")),
            "PUT" => change.Set(subject, ReadMode(ReadBody(request)), target.Flag("force")),
            "DELETE" => change.Delete(subject, target.Flag("recursive")),
            _ => throw RegistryException.MethodNotAllowed(),
        };
    }

    private string HandleContexts(RegistryRequest request, RequestTarget target)
    {
        switch (request.Method, target.Path)
        {
            case ("GET", ["contexts"]):
                return JsonObjectText.TextsOf(target.Page(ListContexts(target.Text("contextPrefix") ?? "")));
            case ("DELETE", ["contexts", var name]):
                string context = RequestTarget.Normalize(name);
                if (scope.State.HasSubject(new SubjectName(context, ""), includeDeleted: true))
                    throw RegistryException.NotPermitted($"Context :{context}: is not empty");
                scope.Delete(new RegistryKey(RegistryKeyType.Context, context));
                return "";
            default:
                throw target.Path.Length > 2 ? RegistryException.NotFound() : RegistryException.MethodNotAllowed();
        }
    }

    private IEnumerable<string> ListContexts(string prefix)
    {
        // Without the permission for all contexts, that for a subject in it is enough.
        IEnumerable<string> readable = scope.State.Contexts;
        if (scope.State.Contexts.Count > 0 && !scope.MayRead(new SubjectName(SubjectName.DefaultContext, "")))
            readable = readable.Intersect(
                scope
                    .State.AllVersions.Where(entry => !entry.Subject.IsDefaultContext && scope.MayRead(entry.Subject))
                    .Select(static entry => entry.Subject.Context)
            );
        return readable.Prepend(SubjectName.DefaultContext).Where(context => context.StartsWith(prefix, StringComparison.Ordinal));
    }

    private static string? ReadMode(JsonElement body) =>
        body.TryGetProperty("mode", out JsonElement mode) && mode.ValueKind != JsonValueKind.Null ? mode.ToString() : null;

    private string WriteClusterId()
    {
        string clusters = new JsonObjectText()
            .Add("kafka-cluster", scope.Options.ClusterId)
            .Add("schema-registry-cluster", "schema-registry")
            .ToString();
        string place = new JsonObjectText().AddJson("path", "[]").AddJson("clusters", clusters).ToString();
        return new JsonObjectText().AddJson("scope", place).AddJson("id", "\"\"").ToString();
    }
}
