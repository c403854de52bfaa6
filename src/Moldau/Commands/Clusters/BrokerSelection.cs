using System.CommandLine;
using Moldau.Operations;
using Moldau.Operations.Clusters;
using Moldau.Operations.Permissions;
using Moldau.Protocol;

namespace Moldau.Commands.Clusters;

/// <summary>Represents the brokers that a command decommissions: one, or all above an id.</summary>
/// <param name="Id">The id of the broker, or the highest one that stays.</param>
/// <param name="IsAbove">Whether the brokers above <paramref name="Id"/> are selected.</param>
internal sealed record BrokerSelection(int Id, bool IsAbove)
{
    /// <summary>Returns the argument for one node.</summary>
    public static Argument<int?> NodeArgument(string description) =>
        new("ID") { Description = description, Arity = ArgumentArity.ZeroOrOne };

    /// <summary>Returns the option that replaces the argument.</summary>
    public static Option<int?> AboveOption(string description) => new("--above") { Description = description, HelpName = "ID" };

    /// <exception cref="UsageException">The command line has both or neither.</exception>
    public static BrokerSelection Read(ParseResult parsed, Argument<int?> node, Option<int?> above) =>
        (parsed.GetValue(node), parsed.GetValue(above)) switch
        {
            ({ } id, null) => new BrokerSelection(id, IsAbove: false),
            (null, { } id) => new BrokerSelection(id, IsAbove: true),
            _ => throw new UsageException("expected either the ID of a node, or --above ID"),
        };

    /// <summary>Reads the partitions of which each broker has a replica.</summary>
    /// <exception cref="Client.KafkaException">The user does not see all topics.</exception>
    public static async Task<ILookup<int, TopicPartition>> ReadReplicasAsync(Session session)
    {
        ILookup<int, TopicPartition> replicas = (
            from partition in DescribedTopic.PartitionsOf(await session.Admin.Topics.ListAsync(session.Cancellation))
            from broker in partition.State.Replicas
            select (Broker: broker, partition.Id)
        ).ToLookup(static replica => replica.Broker, static replica => replica.Id);
        await Visibility.RequireTopicsAsync(session);
        return replicas;
    }

    /// <summary>Returns the selected ones of some brokers, in order.</summary>
    public int[] Among(IEnumerable<int> brokers) => [.. brokers.Where(broker => IsAbove ? broker > Id : broker == Id).Distinct().Order()];
}
