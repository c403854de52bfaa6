using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Security;
using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Represents for how long a topic keeps its records, in a few words.</summary>
/// <param name="settings">The settings of the topic; empty if they are unknown.</param>
internal sealed class TopicPolicy(IReadOnlyList<ConfigEntry> settings)
{
    private const int TopicsPerRequest = 500;

    private static readonly string OwnerKey = Metadata.Configuration.TopicKeys.Owner.Name,
        DescriptionKey = Metadata.Configuration.TopicKeys.Description.Name;

    private static readonly string[] Keys =
    [
        TopicKeys.CleanupPolicy,
        TopicKeys.RetentionMs,
        TopicKeys.RetentionBytes,
        TopicKeys.MinIsr,
        OwnerKey,
        DescriptionKey,
    ];

    private static readonly (long Ms, string Name)[] Units = [(86_400_000, "days"), (3_600_000, "h"), (60_000, "min"), (1000, "s")];

    /// <summary>Gets the policy of a topic whose settings are unknown.</summary>
    public static TopicPolicy Unknown { get; } = new([]);

    /// <summary>Gets <c>cleanup.policy</c>.</summary>
    public Cell Cleanup => Cell.Of(Policy is "" ? "none" : Policy?.Replace(",", ", ", StringComparison.Ordinal));

    /// <summary>Gets the limits of age and size. They do not apply to a topic that is only compacted.</summary>
    public Cell Retention
    {
        get
        {
            if (Policy is null)
                return Cell.Of(null);
            bool deletes = Policy.Contains("delete", StringComparison.Ordinal);
            long? ms = deletes ? Limit(TopicKeys.RetentionMs) : null,
                bytes = deletes ? Limit(TopicKeys.RetentionBytes) : null;
            string text = (ms, bytes) switch
            {
                ({ } age, { } size) => $"{TextOf(age)} or {ByteSize.Text(size)}",
                ({ } age, null) => TextOf(age),
                (null, { } size) => ByteSize.Text(size),
                _ => Policy.Contains("compact", StringComparison.Ordinal) ? "latest per key" : "unlimited",
            };
            return new Cell(text, ms ?? double.MaxValue);
        }
    }

    /// <summary>Gets whether <see cref="Retention"/> has a size, which applies to each partition.</summary>
    public bool LimitsSize => Policy?.Contains("delete", StringComparison.Ordinal) == true && Limit(TopicKeys.RetentionBytes) is not null;

    /// <summary>Gets <c>min.insync.replicas</c>; null if it is unknown.</summary>
    public int? MinIsr => (int?)Limit(TopicKeys.MinIsr);

    /// <summary>Gets who is responsible for the topic; null if that is not set or not known.</summary>
    public string? Owner => ValueOf(OwnerKey);

    /// <summary>Gets what the topic contains; null if that is not set or not known.</summary>
    public string? Description => ValueOf(DescriptionKey);

    private string? Policy => ValueOf(TopicKeys.CleanupPolicy);

    /// <summary>Returns the policies that the reader may see, by topic, as far as they arrive without delaying the page.</summary>
    public static async Task<Dictionary<string, TopicPolicy>> ReadAsync(IClusterAccess cluster, string[] topics)
    {
        using var over = new CancellationTokenSource(ShownSizes.LongestWait * 2, cluster.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cluster.Cancellation);
        Dictionary<string, TopicPolicy> policies = new(StringComparer.Ordinal);
        try
        {
            foreach (string[] chunk in topics.Chunk(TopicsPerRequest))
            {
                // Otherwise each view of the list would add a denied request for each topic to the audit log.
                IReadOnlyDictionary<string, IReadOnlyList<AclOperation>> allowed = await cluster.Admin.Acls.TopicOperationsAsync(
                    chunk,
                    either.Token
                );
                string[] visible = Array.FindAll(chunk, topic =>
                    allowed.GetValueOrDefault(topic, []).Contains(AclOperation.DescribeConfigs)
                );
                if (visible.Length == 0)
                    continue;
                foreach (
                    (string topic, IReadOnlyList<ConfigEntry> found) in await cluster.Admin.Configs.DescribeTopicsAsync(
                        visible,
                        Keys,
                        either.Token
                    )
                )
                    policies[topic] = new TopicPolicy(found);
            }
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            // The page says why some are missing.
        }

        return policies;
    }

    private static string TextOf(long ms) =>
        Array.Find(Units, each => ms >= each.Ms) is { Ms: > 0 } unit
            ? ms == Units[0].Ms
                ? "1 day"
                : string.Create(CultureInfo.InvariantCulture, $"{(double)ms / unit.Ms:#,0.#} {unit.Name}")
            : $"{ms} ms";

    private string? ValueOf(string key) => settings.FirstOrDefault(each => each.Name == key)?.Value;

    private long? Limit(string key) =>
        long.TryParse(ValueOf(key), CultureInfo.InvariantCulture, out long value) && value >= 0 ? value : null;
}
