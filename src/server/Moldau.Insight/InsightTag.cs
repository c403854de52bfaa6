using System.Text.Json;
using System.Text.Json.Serialization;
using Moldau.Protocol.Messages;

namespace Moldau.Insight;

/// <summary>
/// Carries a question and its <see cref="NodeReport"/> in a tagged field of DescribeCluster, which Apache Kafka ignores
/// (docs/design/services.md#reports).
/// </summary>
public static class InsightTag
{
    /// <summary>Maximum size of an order. One with the longest name of a topic takes 400 bytes.</summary>
    private const int OrderBytes = 4096;

    /// <summary>Creates a request for parts of a report.</summary>
    public static DescribeClusterRequest Ask(InsightParts parts) => new() { Insight = [(byte)parts, (byte)((int)parts >> 8)] };

    /// <summary>Creates a request that has a node carry out an order, and then report.</summary>
    public static DescribeClusterRequest Ask(InsightParts parts, IntegrityOrder order)
    {
        DescribeClusterRequest request = Ask(parts);
        request.IntegrityOrder = JsonSerializer.SerializeToUtf8Bytes(order, ReportJson.Default.IntegrityOrder);
        return request;
    }

    /// <summary>Returns whether a request has an order, without reading it.</summary>
    public static bool HasOrder(DescribeClusterRequest request) => request.HasIntegrityOrderTag;

    /// <summary>Returns the order in a request; null if there is none, or it is malformed.</summary>
    public static IntegrityOrder? OrderOf(DescribeClusterRequest request)
    {
        try
        {
            return request.IntegrityOrder is { Length: <= OrderBytes } json
                ? JsonSerializer.Deserialize(json, ReportJson.Default.IntegrityOrder)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns what a request asks for; null if it is a plain DescribeCluster. Bytes after the second are for later releases.</summary>
    public static InsightParts? QuestionOf(DescribeClusterRequest request) =>
        request.Insight is [var low, ..] bytes
            ? (InsightParts)(low | (bytes.ElementAtOrDefault(1) << 8)) & (InsightParts.All | InsightParts.Peers | InsightParts.Problems)
            : null;

    /// <summary>Returns whether a request asks for <see cref="InsightParts.Usage"/>, and for nothing else.</summary>
    public static bool AsksForUsage(DescribeClusterRequest request) => request.Insight is [0, (int)InsightParts.Usage >> 8];

    /// <summary>Adds a report to a response.</summary>
    public static void Answer(DescribeClusterResponse response, NodeReport report) =>
        response.Insight = JsonSerializer.SerializeToUtf8Bytes(report, ReportJson.Default.NodeReport);

    /// <summary>Returns the report in a response; null if the broker does not know the question.</summary>
    /// <exception cref="JsonException">The report is malformed.</exception>
    public static NodeReport? ReportOf(DescribeClusterResponse response) =>
        response.Insight is { } json ? JsonSerializer.Deserialize(json, ReportJson.Default.NodeReport) : null;
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    IgnoreReadOnlyProperties = true,
    RespectNullableAnnotations = true
)]
[JsonSerializable(typeof(NodeReport))]
[JsonSerializable(typeof(IntegrityOrder))]
internal sealed partial class ReportJson : JsonSerializerContext;
