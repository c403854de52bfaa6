using System.Collections.Immutable;
using Moldau.Metadata.Configuration;
using Moldau.Metadata.Image;

namespace Moldau.Metadata.Policies;

/// <summary>
/// Judges the changes of one request against the policies. The changes that it has admitted count towards the totals, because they are not
/// in the image yet. The controller replays them before it handles the next request.
/// </summary>
/// <param name="image">The metadata before the request.</param>
/// <param name="policies">The policies in that image.</param>
/// <param name="inherited">Returns the value of a key for topics that do not set it.</param>
public sealed class PolicyJudge(MetadataImage image, TopicPolicies policies, Func<ConfigKey, string?> inherited)
{
    /// <summary>Gets the policies.</summary>
    public TopicPolicies Policies => policies;

    private PolicyTally Tally => field ??= new PolicyTally(TopicsOf);

    /// <summary>Returns the configs of a topic that sets some values.</summary>
    public TopicValues ValuesOf(IReadOnlyDictionary<string, string> own) => new(own, inherited);

    /// <summary>Returns the values that a topic's policy has for the keys that some configs leave out; none without a policy.</summary>
    public IReadOnlyDictionary<string, string> DefaultsFor(string topic, IReadOnlyDictionary<string, string> own) =>
        policies.For(topic)?.DefaultsFor(topic, ValuesOf(own)) ?? ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>Returns the shape of some partitions of an existing topic.</summary>
    public TopicShape ShapeOf(string topic, IEnumerable<PartitionRegistration> partitions) =>
        TopicShape.Of(topic, ValuesOf(image.Configs.Of(ConfigResource.Topic(topic))), partitions);

    /// <summary>Returns what the topics of a policy count towards its totals. The first call for a policy reads all topic names.</summary>
    public PolicyUse UseOf(TopicPolicy policy) => Tally.UseOf(policy);

    /// <summary>Returns POLICY_VIOLATION with the bounds and values if a change is not allowed. Otherwise counts it towards the totals.</summary>
    /// <param name="before">What the request changes; null for a new topic.</param>
    /// <param name="after">The same after the change.</param>
    public ApiError Admit(TopicShape? before, TopicShape after)
    {
        if (after == before || policies.For(after.Name) is not { } policy)
            return ApiError.None;
        if (policy.Unreadable is { } reason)
            return Refusal(after, [$"{PolicyKeys.KeyOf(policy.Name)} cannot be read, and an operator must correct it: {reason}"]);
        if (policy.ViolationsOf(after, before).ToList() is [_, ..] violations)
            return Refusal(after, violations);
        return Tally.Count(policy, before, after) is [_, ..] excesses ? Refusal(after, excesses) : ApiError.None;
    }

    private IEnumerable<TopicShape> TopicsOf(TopicPolicy policy) =>
        from name in policies.Among(image.Topics.Ids.Keys, policy)
        select ShapeOf(name, image.Topics.Find(name)!.Partitions.Values);

    private static ApiError Refusal(TopicShape topic, IEnumerable<string> reasons) =>
        new(Protocol.ErrorCode.PolicyViolation, $"Topic '{topic.Name}' violates its policy: {string.Join("; ", reasons)}.");
}
