using Moldau.Registry.Storage;

namespace Moldau.Registry;

/// <summary>The exception for a request that the registry refuses. Codes and messages are those of Confluent's registry.</summary>
internal sealed class RegistryException(int status, int code, string message) : Exception(message)
{
    public int Status => status;

    public int Code => code;

    public bool IsInvalidSchema => code == 42201;

    public static RegistryException Forbidden(string message) => new(403, 40301, message);

    public static RegistryException SubjectNotFound(SubjectName subject) => new(404, 40401, $"Subject '{subject}' not found.");

    public static RegistryException VersionNotFound(int version) => new(404, 40402, $"Version {version} not found.");

    public static RegistryException SchemaNotFound(object? id = null) =>
        new(404, 40403, id is null ? "Schema not found" : $"Schema {id} not found");

    public static RegistryException SubjectSoftDeleted(SubjectName subject) =>
        new(404, 40404, $"Subject '{subject}' was soft deleted.Set permanent=true to delete permanently");

    public static RegistryException SubjectNotSoftDeleted(SubjectName subject) =>
        new(404, 40405, $"Subject '{subject}' was not deleted first before being permanently deleted");

    public static RegistryException VersionSoftDeleted(SubjectName subject, int version) =>
        new(404, 40406, $"Subject '{subject}' Version {version} was soft deleted.Set permanent=true to delete permanently");

    public static RegistryException VersionNotSoftDeleted(SubjectName subject, int version) =>
        new(404, 40407, $"Subject '{subject}' Version {version} was not deleted first before being permanently deleted");

    public static RegistryException NoCompatibility(SubjectName subject) =>
        new(404, 40408, $"Subject '{subject}' does not have subject-level compatibility configured");

    public static RegistryException NoMode(SubjectName subject) =>
        new(404, 40409, $"Subject '{subject}' does not have subject-level mode configured");

    public static RegistryException Incompatible(SubjectName subject, IEnumerable<string> problems) =>
        new(
            409,
            40901,
            $"Schema being registered is incompatible with an earlier schema for subject \"{subject}\", details: [{string.Join(", ", problems)}]"
        );

    public static RegistryException InvalidSchema(string message) => new(422, 42201, message);

    public static RegistryException InvalidVersion(string version) =>
        new(
            422,
            42202,
            $"The specified version '{version}' is not a valid version id. Allowed values are between [1, 2^31-1] and the string \"latest\""
        );

    public static RegistryException InvalidCompatibility() =>
        new(
            422,
            42203,
            "Invalid compatibility level. Valid values are none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive"
        );

    public static RegistryException InvalidMode() =>
        new(422, 42204, "Invalid mode. Valid values are READWRITE, READONLY, IMPORT and FORWARD.");

    public static RegistryException NotPermitted(string message) => new(422, 42205, message);

    public static RegistryException Referenced(RegistryKey key) =>
        new(
            422,
            42206,
            $"One or more references exist to the schema {{magic=1,keytype=SCHEMA,subject={key.Subject},version={key.Version}}}."
        );

    public static RegistryException InvalidSubject(string subject) => new(422, 42208, $"The specified subject '{subject}' is not a valid.");

    public static RegistryException AmbiguousSubject(string subject) =>
        new(422, 42208, $"The specified subject '{subject}' is not valid: it begins with two contexts. Leave out the first ':.:'.");

    public static RegistryException TooLarge(string reason) =>
        new(422, 42209, $"Register operation failed because schema is too large: {reason}");

    public static RegistryException Unsupported(string setting, string reason) =>
        new(422, 422, $"This registry does not support {setting}: {reason}");

    public static RegistryException InvalidRules(string message) => new(422, 42210, message);

    public static RegistryException BadRequest(string message) => new(400, 400, message);

    public static RegistryException NotFound() => new(404, 404, "HTTP 404 Not Found");

    public static RegistryException MethodNotAllowed() => new(405, 405, "HTTP 405 Method Not Allowed");
}
