using System.Text.Json.Serialization;

namespace Moldau.Connect.Hosting.Group;

/// <summary>Represents a worker in its group.</summary>
/// <param name="Id">Its advertised host and port, which statuses name.</param>
/// <param name="Url">Where other workers reach its REST API.</param>
/// <param name="Jobs">When it joins, what it has not stopped yet; in an assignment, what it has to run.</param>
internal sealed record Member(string Id, string Url, IReadOnlyList<JobId> Jobs)
{
    /// <summary>Gets the names of its connector classes, when it joins. Hosts of one group may have different plug-ins.</summary>
    public IReadOnlyList<string>? Classes { get; init; }
}

/// <summary>Represents the result of a rebalance. Each member gets all of it, so that it can forward requests.</summary>
/// <param name="Generation">The generation of the group.</param>
/// <param name="Revision">The last record of the config topic that it considers.</param>
/// <param name="Members">The workers.</param>
/// <param name="Moving">The jobs that get a worker in the next rebalance, after their last one has stopped them.</param>
/// <param name="Self">The index of the receiver in <paramref name="Members"/>.</param>
internal sealed record Assignment(int Generation, long Revision, IReadOnlyList<Member> Members, IReadOnlyList<JobId> Moving, int Self)
{
    /// <summary>Gets the receiver.</summary>
    [JsonIgnore]
    public Member Own => Members[Self];

    /// <summary>Returns the worker of a job; null if it has none.</summary>
    public Member? OwnerOf(JobId job) => Members.FirstOrDefault(member => member.Jobs.Contains(job));

    /// <summary>Returns whether a worker is in the group.</summary>
    public bool Includes(string workerId) => Members.Any(member => member.Id == workerId);
}

/// <summary>Serializes the user data of the group protocol.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    IgnoreReadOnlyProperties = true
)]
[JsonSerializable(typeof(Member))]
[JsonSerializable(typeof(Assignment))]
internal sealed partial class GroupJson : JsonSerializerContext;
