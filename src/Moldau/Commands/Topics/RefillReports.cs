using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Commands.Topics;

/// <summary>Asks the brokers about logs that are filled from the backup, or may have to be.</summary>
internal static class RefillReports
{
    /// <summary>Returns the reports by broker, without those that do not answer. That of a broker which gives none is null.</summary>
    /// <exception cref="KafkaException">No broker has told which brokers there are, or the user may not ask.</exception>
    public static async Task<SortedDictionary<int, RefillReport?>> ReadAsync(Session session, Uuid topicId)
    {
        ClusterDescription cluster = await session.Admin.Cluster.DescribeAsync(session.Cancellation);
        (int Broker, RefillReport? Report)?[] answers = await Task.WhenAll(cluster.Brokers.Select(each => AskAsync(each.Id)));
        return new(answers.OfType<(int Broker, RefillReport? Report)>().ToDictionary());

        async Task<(int, RefillReport?)?> AskAsync(int broker)
        {
            try
            {
                KafkaConnection connection = await session.Client.Cluster.BrokerAsync(broker, LinkPurpose.Reports, session.Cancellation);
                DescribeClusterResponse response = await connection.SendAsync(
                    new DescribeClusterRequest { Refill = topicId },
                    session.Timeout,
                    cancellation: session.Cancellation
                );
                return response.ErrorCode == (short)ErrorCode.ClusterAuthorizationFailed
                    ? throw KafkaException.Of(ErrorCode.ClusterAuthorizationFailed, "the backup", response.ErrorMessage)
                    : (broker, response.Refill);
            }
            catch (KafkaException e) when (e.Code != ErrorCode.ClusterAuthorizationFailed)
            {
                return null;
            }
        }
    }
}
