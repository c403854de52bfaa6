using Moldau.Connect.Sinks.Elasticsearch;
using Moldau.Connect.Sinks.Files;
using Moldau.Connect.Sinks.Jdbc;
using Moldau.Connect.Sinks.Storage;
using Moldau.ObjectStores;

namespace Moldau.Connect.Sinks;

/// <summary>Registers the sinks under the class names of the Java connectors whose configurations they read.</summary>
public static class SinkPlugins
{
    /// <summary>Registers the sinks for PostgreSQL, S3, HDFS and Elasticsearch, and Kafka's two file connectors.</summary>
    /// <param name="plugins">The set, which is returned.</param>
    /// <param name="stores">The sink for S3 is only registered if these include the <c>S3StoreProvider</c> of <c>Moldau.ObjectStores.S3</c>.</param>
    public static ConnectPlugins AddSinks(this ConnectPlugins plugins, params IReadOnlyList<IStoreProvider> stores)
    {
        if (stores.Any(static store => store.Kind == StoreKind.S3))
            plugins.AddConnector("io.confluent.connect.s3.S3SinkConnector", () => new S3SinkConnector(stores));
        // The short name JdbcSinkConnector means the class that is registered first.
        return plugins
            .AddConnector("io.confluent.connect.jdbc.JdbcSinkConnector", static () => new JdbcSinkConnector())
            .AddConnector("io.debezium.connector.jdbc.JdbcSinkConnector", static () => new DebeziumSinkConnector())
            .AddConnector("io.confluent.connect.hdfs.HdfsSinkConnector", static () => new HdfsSinkConnector())
            .AddConnector("io.confluent.connect.hdfs3.Hdfs3SinkConnector", static () => new HdfsSinkConnector())
            .AddConnector("io.confluent.connect.elasticsearch.ElasticsearchSinkConnector", static () => new ElasticsearchSinkConnector())
            .AddConnector("org.apache.kafka.connect.file.FileStreamSinkConnector", static () => new FileStreamSinkConnector())
            .AddConnector("org.apache.kafka.connect.file.FileStreamSourceConnector", static () => new FileStreamSourceConnector());
    }
}
