using Moldau.Client;
using Moldau.Client.Admin;

namespace Moldau.Api.Tests.Manual;

/// <summary>Compiles the samples of docs/dotnet/admin.md.</summary>
internal static class AdminSamples
{
    public static async Task CreateTopicAsync()
    {
        await using KafkaClient client = KafkaClient.Create("127.0.0.1:9092");
        IReadOnlyList<TopicCreation> created = await client.Admin.Topics.CreateAsync([new NewTopic("orders", 6)]);
        created[0].ThrowIfFailed();
        foreach (GroupListing group in await client.Admin.Groups.ListAsync())
            Console.WriteLine($"{group.Id} {group.State}");
    }
}
