using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Moldau.Connect.Postgres;

/// <summary>Registers change data capture from PostgreSQL.</summary>
public static class PostgresPlugins
{
    /// <summary>
    /// Registers <c>PostgresConnector</c>, <c>ExtractNewRecordState</c>, <c>EventRouter</c>, <c>ByLogicalTableRouter</c>,
    /// <c>DecodeLogicalDecodingMessageContent</c> and <c>BinaryDataConverter</c> under Debezium's class names.
    /// </summary>
    /// <param name="plugins">The classes of a worker.</param>
    /// <param name="logger">The log in which <c>EventRouter</c> reports updates of an outbox, and payloads that it cannot expand.</param>
    /// <returns><paramref name="plugins"/>.</returns>
    public static ConnectPlugins AddPostgres(this ConnectPlugins plugins, ILogger? logger = null) =>
        plugins
            .AddConnector("io.debezium.connector.postgresql.PostgresConnector", static () => new PostgresConnector())
            .AddTransformation("io.debezium.transforms.ExtractNewRecordState", ExtractNewRecordState.Keys, static config =>
                new ExtractNewRecordState(config).Apply
            )
            .AddTransformation("io.debezium.transforms.outbox.EventRouter", EventRouter.Keys, config =>
                new EventRouter(config, plugins, logger ?? NullLogger.Instance).Apply
            )
            .AddTransformation("io.debezium.transforms.ByLogicalTableRouter", LogicalTableRouter.Keys, static config =>
                new LogicalTableRouter(config).Apply
            )
            .AddConverter("io.debezium.converters.BinaryDataConverter", BinaryDataConverter.Keys, (config, role) =>
                BinaryDataConverter.Create(config, role, plugins)
            )
            .AddTransformation(
                "io.debezium.connector.postgresql.transforms.DecodeLogicalDecodingMessageContent",
                MessageContentDecoder.Keys,
                static config => new MessageContentDecoder(config).Apply
            );
}
