using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Partitions;
using Moldau.Coordinators.Transactions;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Messages;
using Moldau.Replication;
using Moldau.Security;
using Moldau.Storage;

namespace Moldau.Broker.Handlers;

/// <summary>Verifies the transaction of a Produce request before its records are appended (KIP-890).</summary>
/// <param name="partitions">The partitions of this node.</param>
/// <param name="verifier">Asks the transaction coordinator.</param>
/// <param name="isEnabled">Returns <c>transaction.partition.verification.enable</c>.</param>
internal sealed class ProduceVerification(PartitionFinder partitions, TransactionVerifier verifier, Func<bool> isEnabled)
{
    /// <summary>The first version whose producers leave it to the brokers to add partitions to a transaction.</summary>
    private const short AddsPartitionsSince = 12;

    /// <summary>The first version whose producers know TRANSACTION_ABORTABLE.</summary>
    private const short IsAbortableSince = 11;

    /// <summary>Returns the guards with which the records of a request can be appended, or the errors that prevent it.</summary>
    public async ValueTask<VerifiedPartitions> VerifyAsync(ProduceHandler.Context context)
    {
        short version = context.Version;
        bool adds = version >= AddsPartitionsSince;
        var verified = new VerifiedPartitions(isRequired: adds || isEnabled());
        // A refusal is reported when the records are appended.
        string transactionalId = context.Request.TransactionalId!;
        if (context.Check(ResourceType.TransactionalId, transactionalId) != ErrorCode.None)
            return verified;
        List<TopicPartition> unknown = [];
        TransactionalBatch? first = null;
        foreach ((IPartition hosted, TransactionalBatch batch) in TransactionalBatches(context))
        {
            first ??= batch;
            verified.Examined(hosted.Name);
            if ((batch.Producer, batch.Epoch) != (first.Value.Producer, first.Value.Epoch))
                verified.Refuse(hosted.Name, ErrorCode.InvalidProducerIdMapping);
            else if (verified.IsRequired && Begin(hosted, batch, adds, verified))
                unknown.Add(hosted.Name);
        }

        if (unknown.Count == 0)
            return verified;
        var owner = new TransactionOwner(transactionalId, first!.Value.Producer, first.Value.Epoch);
        IReadOnlyList<ErrorCode> errors = await verifier.VerifyAsync(owner, unknown, adds);
        for (int i = 0; i < unknown.Count; i++)
        {
            if (errors[i] != ErrorCode.None)
                verified.Refuse(unknown[i], ToProducer(errors[i], version));
        }

        return verified;
    }

    private IEnumerable<(IPartition Hosted, TransactionalBatch Batch)> TransactionalBatches(ProduceHandler.Context context)
    {
        foreach (ProduceRequest.TopicProduceData topic in context.Request.TopicData)
        {
            foreach (ProduceRequest.PartitionProduceData data in topic.PartitionData)
            {
                if (data.Records.IsNull || TransactionalBatch.Read(data.Records.Memory) is not { } batch)
                    continue;
                ErrorCode error =
                    topic.TopicId == Uuid.Zero
                        ? partitions.Find(topic.Name, data.Index, out IPartition? hosted)
                        : partitions.Find(topic.TopicId, data.Index, out hosted);
                // A partition that writes no markers gives out no guard, which only a marker would revoke.
                bool isAccepted =
                    error == ErrorCode.None
                    && hosted!.CheckLeader(LeaderEpoch.None) == ErrorCode.None
                    && !hosted.Check(ReplicaUse.Change).IsRefused
                    && !TopicNames.IsInternal(hosted.Name.Topic)
                    && context.Check(ResourceType.Topic, hosted.Name.Topic) == ErrorCode.None;
                if (isAccepted)
                    yield return (hosted!, batch);
            }
        }
    }

    // Returns whether the coordinator has to be asked.
    private static bool Begin(IPartition hosted, in TransactionalBatch batch, bool adds, VerifiedPartitions verified)
    {
        ErrorCode error = hosted.Writer.BeginVerification(batch.Producer, batch.Epoch, batch.Sequence, adds, out VerificationGuard guard);
        if (error != ErrorCode.None)
            verified.Refuse(hosted.Name, error);
        else if (guard != VerificationGuard.None)
            verified.Guard(hosted.Name, guard);
        return guard != VerificationGuard.None;
    }

    // Producers know other errors than clients of a coordinator. They repeat their records after NOT_ENOUGH_REPLICAS, without looking for
    // another leader.
    private static ErrorCode ToProducer(ErrorCode error, short version) =>
        error switch
        {
            ErrorCode.ProducerFenced => ErrorCode.InvalidProducerEpoch,
            ErrorCode.TransactionAbortable when version < IsAbortableSince => ErrorCode.InvalidTxnState,
            ErrorCode.ClusterAuthorizationFailed => ErrorCode.InvalidTxnState,
            ErrorCode.NetworkException
            or ErrorCode.CoordinatorLoadInProgress
            or ErrorCode.CoordinatorNotAvailable
            or ErrorCode.NotCoordinator => ErrorCode.NotEnoughReplicas,
            ErrorCode.ConcurrentTransactions when version < AddsPartitionsSince => ErrorCode.NotEnoughReplicas,
            _ => error,
        };
}

/// <summary>Represents the outcome of a verification for the partitions of a request.</summary>
/// <param name="isRequired">Whether the first records of a transaction need a guard.</param>
internal sealed class VerifiedPartitions(bool isRequired)
{
    private readonly Dictionary<TopicPartition, VerificationGuard> guards = [];
    private readonly Dictionary<TopicPartition, ErrorCode> errors = [];
    private readonly HashSet<TopicPartition> examined = [];

    public bool IsRequired => isRequired;

    public void Examined(TopicPartition partition) => examined.Add(partition);

    public void Guard(TopicPartition partition, VerificationGuard guard) => guards[partition] = guard;

    public void Refuse(TopicPartition partition, ErrorCode error) => errors[partition] = error;

    /// <summary>
    /// Returns the error of a partition; NONE if its records can be appended. A partition that this node has begun to lead during the
    /// verification was not verified, and the producer has to repeat its records.
    /// </summary>
    public ErrorCode ErrorOf(TopicPartition partition) =>
        examined.Contains(partition) ? errors.GetValueOrDefault(partition) : ErrorCode.NotLeaderOrFollower;

    /// <summary>Returns the guard of a partition; null if none is needed.</summary>
    public VerificationGuard? GuardOf(TopicPartition partition) => isRequired ? guards.GetValueOrDefault(partition) : null;
}
