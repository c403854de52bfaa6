using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Clusters;

/// <summary>
/// Creates topics, gives them partitions and settings, and deletes them. Whatever was acknowledged, every node shows in the end.
/// </summary>
internal sealed class TopicKeeper(SimulatedProcess process, SimulatedCluster cluster, short replicas)
{
    private const string Setting = "max.message.bytes";

    private readonly SortedDictionary<string, (int Partitions, string? Setting)> topics = new(StringComparer.Ordinal);
    private readonly SortedSet<string> names = new(StringComparer.Ordinal);

    public async Task RunAsync(int changes)
    {
        await using KafkaClient client = ManagedClient.On(process, cluster.Servers);
        for (int i = 0; i < changes; i++)
        {
            await process.Scheduler.Delay(process.Random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(4)));
            string name = $"kept{process.Random.Below(2)}";
            if (!topics.TryGetValue(name, out (int Partitions, string? Setting) known))
                await CreateAsync(client, name);
            else if (process.Random.Chance(300))
                await DeleteAsync(client, name);
            else if (process.Random.Chance(500))
                await GrowAsync(client, name, known.Partitions + 1);
            else
                await SetAsync(client, name, (1_000_000 + i).ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Creates a topic that nobody else creates, however often that has to be tried.</summary>
    public static Task CreateAsync(SimulatedProcess process, KafkaClient client, NewTopic topic) =>
        ManagedClient.AskAsync(process, async () =>
        {
            TopicCreation made = await ConfirmAsync(
                process,
                async () => (await client.Admin.Topics.CreateAsync([topic])).Single(),
                static each => each.Error == ErrorCode.TopicAlreadyExists
            );
            // Too few nodes are there at the moment.
            if (made.Error == ErrorCode.InvalidReplicationFactor)
                throw new KafkaTimeoutException(made.Message!);
            // An earlier attempt, of the client or of the node that forwards it, may have made it without telling.
            if (made.Error is not ErrorCode.TopicAlreadyExists)
                made.ThrowIfFailed();
            return made;
        });

    /// <summary>Gives a topic more partitions, however often that has to be tried.</summary>
    public static Task GrowAsync(SimulatedProcess process, KafkaClient client, string name, int partitions) =>
        ManagedClient.AskAsync(process, async () =>
        {
            ItemResult grown = await client.Admin.Topics.AddPartitionsAsync(name, partitions);
            if (grown.Error == ErrorCode.InvalidReplicationFactor)
                throw new KafkaTimeoutException(grown.Message!);
            // It has them already, from an earlier attempt.
            if (grown.Error is not ErrorCode.InvalidPartitions)
                grown.ThrowIfFailed();
            return grown;
        });

    /// <summary>Deletes a topic, however often that has to be tried.</summary>
    public static Task DeleteAsync(SimulatedProcess process, KafkaClient client, string name) => ManagedClient.AskAsync(process, async () =>
        {
            ItemResult gone = await ConfirmAsync(
                process,
                async () => (await client.Admin.Topics.DeleteAsync([name])).Single(),
                static each => each.Error == ErrorCode.UnknownTopicOrPartition
            );
            if (gone.Error is not ErrorCode.UnknownTopicOrPartition)
                gone.ThrowIfFailed();
            return gone;
        });

    /// <summary>Holds what a node believes against what was acknowledged.</summary>
    public void Check(string node, MetadataImage image)
    {
        foreach (string name in names)
        {
            TopicImage? shown = image.Topics.Find(name);
            if (!topics.TryGetValue(name, out (int Partitions, string? Setting) known))
            {
                if (shown is not null)
                    throw new BrokenPromiseException($"topic {name} was deleted, and {node} shows it");
                continue;
            }

            if (shown is null)
                throw new BrokenPromiseException($"topic {name} was created, and {node} does not show it");
            if (shown.Partitions.Count != known.Partitions)
                throw new BrokenPromiseException(
                    $"topic {name} was given {known.Partitions} partitions, and {node} shows {shown.Partitions.Count}"
                );
            string? setting = image.Configs.Of(Moldau.Metadata.ConfigResource.Topic(name)).GetValueOrDefault(Setting);
            if (setting != known.Setting)
                throw new BrokenPromiseException($"{Setting} of {name} was set to {known.Setting}, and {node} shows {setting}");
        }
    }

    // A refusal writes no record, so a deposed controller may give one from stale metadata. Asks again when it has had time to resign.
    private static async Task<T> ConfirmAsync<T>(SimulatedProcess process, Func<Task<T>> ask, Predicate<T> isRefusal)
    {
        T answer = await ask();
        if (!isRefusal(answer))
            return answer;
        await process.Scheduler.Delay(TimeSpan.FromSeconds(4));
        return await ask();
    }

    private async Task CreateAsync(KafkaClient client, string name)
    {
        names.Add(name);
        await CreateAsync(process, client, new NewTopic(name, 1, replicas));
        topics[name] = (1, null);
    }

    private async Task DeleteAsync(KafkaClient client, string name)
    {
        await DeleteAsync(process, client, name);
        topics.Remove(name);
    }

    private async Task GrowAsync(KafkaClient client, string name, int partitions)
    {
        await GrowAsync(process, client, name, partitions);
        topics[name] = (partitions, topics[name].Setting);
    }

    private async Task SetAsync(KafkaClient client, string name, string value)
    {
        await ManagedClient.AskAsync(process, async () =>
        {
            await client.Admin.Configs.AlterAsync(
                new ConfigResource(ConfigResourceType.Topic, name),
                [new ConfigChange(Setting, ConfigOperation.Set, value)]
            );
            return true;
        });
        topics[name] = (topics[name].Partitions, value);
    }
}
