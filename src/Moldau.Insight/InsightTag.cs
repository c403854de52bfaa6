using System.Text.Json;
using System.Text.Json.Serialization;
using Moldau.Protocol.Messages;

namespace Moldau.Insight;

/// <summary>
/// Carries a question and its <see cref="NodeReport"/> in a tagged field of DescribeCluster, which Apache Kafka ignores (docs/adr/0020).
/// </summary>
public static class InsightTag
{
    /// <summary>The tag: "MO" in ASCII. Kafka numbers its own from 0, and other vendors from 10,000.</summary>
    public const int Number = 0x4D4F;

    /// <summary>Creates a request for parts of a report.</summary>
    public static DescribeClusterRequest Ask(InsightParts parts) => new() { UnknownTags = [new UnknownTag(Number, [(byte)parts])] };

    /// <summary>Returns what a request asks for; null if it is a plain DescribeCluster. Further bytes are for later releases.</summary>
    public static InsightParts? QuestionOf(DescribeClusterRequest request) =>
        Find(request.UnknownTags) is [var parts, ..] ? (InsightParts)parts & InsightParts.All : null;

    /// <summary>Adds a report to a response.</summary>
    public static void Answer(DescribeClusterResponse response, NodeReport report) =>
        response.UnknownTags = [new UnknownTag(Number, JsonSerializer.SerializeToUtf8Bytes(report, ReportJson.Default.NodeReport))];

    /// <summary>Returns the report in a response; null if the broker does not know the question.</summary>
    /// <exception cref="JsonException">The report is malformed.</exception>
    public static NodeReport? ReportOf(DescribeClusterResponse response) =>
        Find(response.UnknownTags) is { } json ? JsonSerializer.Deserialize(json, ReportJson.Default.NodeReport) : null;

    private static byte[]? Find(List<UnknownTag>? tags) => tags?.Find(static tag => tag.Tag == Number).Data;
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    IgnoreReadOnlyProperties = true,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(NodeReport))]
internal sealed partial class ReportJson : JsonSerializerContext;
