using Moldau.Client.Schemas;
using Moldau.Schemas;
using Moldau.Security;
using Moldau.Tables.Decoding;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>
/// Keeps a table from showing a schema that the registry would refuse to its owner (ADR 0015). The worker may read all schemas, and a
/// record may name any.
/// </summary>
internal sealed class OwnerSchemas(OwnerAccess access, string owner)
{
    private const string SchemaTopic = "_schemas";

    /// <summary>Returns why the owner may not see a schema; null if the owner may.</summary>
    /// <exception cref="SchemaRegistryException">The registry does not answer.</exception>
    public async Task<string?> FindObjectionAsync(
        SchemaRegistryClient registry,
        SchemaId id,
        RegisteredSchema schema,
        CancellationToken cancellation
    )
    {
        if (!await access.IsRefusedAsync(owner, AclOperation.Read, SchemaTopic, cancellation))
            return null;
        // The message names no subject: the registry would not tell the owner of one either.
        if (!await MayReadAnyAsync(await id.FetchSubjectsAsync(registry, cancellation), cancellation))
            return $"the owner {owner} may describe none of the topics of its subjects. Allow that, and retry the error rows";
        foreach (string subject in schema.UsedSubjects)
        {
            if (!await MayReadAnyAsync([subject], cancellation))
                return $"it refers to the subject '{subject}', whose topic the owner {owner} may not describe. Allow that, and retry the error rows";
        }

        return null;
    }

    private async Task<bool> MayReadAnyAsync(IEnumerable<string> subjects, CancellationToken cancellation)
    {
        foreach (string topic in subjects.Select(SubjectNames.TopicOf).Distinct())
        {
            if (!await access.IsRefusedAsync(owner, AclOperation.Describe, topic, cancellation))
                return true;
        }

        return false;
    }
}
