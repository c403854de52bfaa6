using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Tables.Definitions;

namespace Moldau.Operations.Tables;

/// <summary>
/// Finds the tables that are written from a topic. Reading the definitions takes consumers with connections of their own, so the result
/// serves all topics for a minute. Thread-safe.
/// </summary>
/// <param name="cluster">The access of one user.</param>
internal sealed class TablesOfTopic(IClusterAccess cluster)
{
    private static readonly TimeSpan Validity = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private Task<(string Topic, string Table)[]>? latest;
    private long readAt;

    /// <summary>Returns their names; none if this user may not read the definitions, or if they are not read in time.</summary>
    public async Task<string[]> FindAsync(string topic)
    {
        Task<(string Topic, string Table)[]> reading;
        lock (gate)
        {
            if (latest is null || cluster.Time.GetElapsedTime(readAt) >= Validity)
                (latest, readAt) = (ReadAsync(), cluster.Time.GetTimestamp());
            reading = latest;
        }

        return [.. (await reading).Where(each => each.Topic == topic).Select(static each => each.Table).Order(StringComparer.Ordinal)];
    }

    // Separate method, so that a cluster without tables does not load their code.
    private static async Task<(string, string)[]> ReadLedgerAsync(KafkaClient client, CancellationToken cancellation) =>
        [
            .. (await TableLedger.ReadAsync(client, null, cancellation)).Tables.Values.Select(static each =>
                (each.Definition.Topic, each.Name)
            ),
        ];

    private async Task<(string, string)[]> ReadAsync()
    {
        using var over = new CancellationTokenSource(cluster.Timeout, cluster.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cluster.Cancellation);
        try
        {
            return await cluster.Admin.Topics.DescribeAsync([ServiceTopics.TableDefinitions], either.Token) is [{ Error: ErrorCode.None }]
                ? await ReadLedgerAsync(cluster.Client, either.Token)
                : [];
        }
        catch (Exception e) when (e is KafkaException || (e is OperationCanceledException && over.IsCancellationRequested))
        {
            return [];
        }
    }
}
