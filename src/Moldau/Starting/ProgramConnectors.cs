using Microsoft.Extensions.Logging;
using Moldau.Connect;
using Moldau.Connect.Postgres;
using Moldau.Connect.Sinks;
using Moldau.ObjectStores.S3;

namespace Moldau.Starting;

/// <summary>Lists the plug-ins of <c>moldau connect</c> and <c>moldau dev --connect</c>.</summary>
internal static class ProgramConnectors
{
    /// <summary>Returns the plug-ins.</summary>
    public static ConnectPlugins Create(ILoggerFactory loggers) =>
        new ConnectPlugins().AddPostgres(loggers.CreateLogger("Moldau.Connect.Postgres")).AddSinks(new S3StoreProvider()).AddScheduler();
}
