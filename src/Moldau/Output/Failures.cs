using Moldau.Broker;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Configuration;
using Moldau.Declarative;
using Moldau.ObjectStores;
using Moldau.Operations;
using Moldau.Protocol;
using Moldau.Tiering.Backups;

namespace Moldau.Output;

/// <summary>Maps expected exceptions to a one-line message and an exit code. Any other exception is a bug and propagates.</summary>
internal static class Failures
{
    /// <summary>Prints the message of an exception that <see cref="Explain"/> knows, and returns its exit code.</summary>
    public static int Report(Exception failure)
    {
        (string message, int code) = Explain(failure) ?? throw new ArgumentException("unexpected exception", nameof(failure), failure);
        if (message.Length > 0)
            Terminal.Error(message);
        return code;
    }

    /// <summary>
    /// Returns the message and the exit code for an exception; null if the exception is a bug. An empty message is not printed.
    /// </summary>
    public static (string Message, int Code)? Explain(Exception failure) =>
        failure switch
        {
            // The reader closed the pipe, as head does: not an error.
            IOException when IsClosedPipe(failure) => ("", ExitCode.Success),
            OperationCanceledException => ("", ExitCode.Interrupted),
            UsageException or StoreSettingException => (failure.Message, ExitCode.Usage),
            NodeStartException { InnerException: OutOfMemoryException } => (failure.Message, ExitCode.Failure),
            ConfigException or ResourceException or NodeStartException or FormatRefusedException or LogDirectoryException => (
                failure.Message,
                ExitCode.Configuration
            ),
            KafkaException kafka => (
                FailureText.Of(kafka),
                kafka is KafkaConnectionException or KafkaTimeoutException or SchemaRegistryException { Status: null }
                    ? ExitCode.Unreachable
                    : ExitCode.Failure
            ),
            ObjectStoreException store => (store.Message, CodeOf(store)),
            IOException or UnauthorizedAccessException or BackupException => (failure.Message, ExitCode.Failure),
            _ => null,
        };

    /// <summary>Returns the exit code for a failure of a store.</summary>
    public static int CodeOf(ObjectStoreException failure) =>
        failure.Failure == ObjectStoreFailure.Unavailable ? ExitCode.Unreachable : ExitCode.Failure;

    // EPIPE is 32 on Linux and macOS.
    private static bool IsClosedPipe(Exception failure) =>
        failure.HResult == 32 || failure.InnerException is System.Net.Sockets.SocketException { NativeErrorCode: 32 };
}
