using Moldau.Client.Admin;
using Moldau.Client.Schemas;
using Moldau.Schemas;
using Moldau.Security;
using Moldau.Tables.Decoding;
using Moldau.Tables.Working;

namespace Moldau.Tables.Writing;

/// <summary>
/// Finds the schemas that the registry would refuse to the owner of a table (docs/design/services.md#subjects), and that therefore add no
/// columns to it. The worker may read all schemas, and a record may name any.
/// </summary>
internal sealed class OwnerSchemas(OwnerAccess access, string owner)
{
    /// <summary>Returns why the owner may not see a schema; null if the owner may.</summary>
    /// <exception cref="SchemaRegistryException">The registry does not answer.</exception>
    public async Task<string?> FindRefusalAsync(
        SchemaRegistryClient registry,
        SchemaId id,
        RegisteredSchema schema,
        CancellationToken cancellation
    )
    {
        if (!await access.IsRefusedAsync(owner, AclOperation.Read, ServiceTopics.Schemas, cancellation))
            return null;
        // The message names no subject: the registry would not tell the owner of one either.
        if (!await MayReadAnyAsync(await id.FetchSubjectsAsync(registry, cancellation), cancellation))
            return Refusal("the topic of one of its subjects");
        foreach (string subject in schema.UsedSubjects)
        {
            if (!await MayReadAnyAsync([subject], cancellation))
                return Refusal($"the topic '{SubjectNames.TopicOf(subject)}', to whose subject it refers");
        }

        return null;

        string Refusal(string topic) =>
            $"the owner {owner} may not see the schema {id}, so that records which need new columns for it become error rows. "
            + $"Allow the owner to describe {topic}, and retry them";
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
