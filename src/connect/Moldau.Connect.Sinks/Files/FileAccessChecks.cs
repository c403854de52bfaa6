namespace Moldau.Connect.Sinks.Files;

/// <summary>What the two file connectors share.</summary>
internal static class FileAccessChecks
{
    public static ValueTask<IReadOnlyList<ConfigProblem>> Validate(ConnectConfig config, IConnectorContext context)
    {
        try
        {
            _ = context.AllowedPath(config.GetString("file"));
            return new([]);
        }
        catch (ConnectException refused)
        {
            return new([new("file", refused.Message)]);
        }
    }

    /// <summary>Runs an operation on a file. A missing file, a missing permission and a full disk can all pass.</summary>
    public static void Guard(Action operation)
    {
        try
        {
            operation();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RetriableException(failure.Message, failure);
        }
    }
}
