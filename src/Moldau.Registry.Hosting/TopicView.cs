using Moldau.Protocol;

namespace Moldau.Registry.Hosting;

/// <summary>Represents the content of the topic at one moment. Immutable: no record is replayed into its registry.</summary>
/// <param name="Registry">The registry. Later views have the same object as long as the content is the same.</param>
/// <param name="TopicId">The id of the topic; zero on brokers before Kafka 2.8.</param>
/// <param name="Position">The offset below which all committed records were replayed.</param>
internal sealed record TopicView(SchemaRegistry Registry, Uuid TopicId, long Position);
