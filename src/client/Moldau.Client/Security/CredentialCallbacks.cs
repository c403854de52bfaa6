using Moldau.Client.Groups.Standby;
using Moldau.Client.Waiting;
using Moldau.Protocol;

namespace Moldau.Client.Security;

/// <summary>Calls the code of the application that returns a token or a password.</summary>
internal static class CredentialCallbacks
{
    /// <summary>Returns options with the current password of <see cref="SaslOptions.PasswordProvider"/>, if there is one.</summary>
    /// <exception cref="KafkaException">The callback has failed.</exception>
    public static async Task<SaslOptions> WithPasswordAsync(SaslOptions options, TimeProvider time)
    {
        const string name = nameof(SaslOptions.PasswordProvider);
        if (options.PasswordProvider is not { } provider)
            return options;
        if (options.UserName is null)
            throw Refused($"{name} needs {nameof(SaslOptions.UserName)}");
        string password = await CallAsync("password", name, provider, time);
        return string.IsNullOrEmpty(password) ? throw Refused($"{name} has returned no password") : options with { Password = password };
    }

    /// <summary>Returns the result of a callback, which has <see cref="Limits.TokenProviderTime"/> for it.</summary>
    /// <exception cref="KafkaException">The callback has failed. Timeouts and errors of the network are retriable.</exception>
    public static async Task<T> CallAsync<T>(string credential, string name, Func<CancellationToken, Task<T>> callback, TimeProvider time)
    {
        using var limit = new CancellationTokenSource(Limits.TokenProviderTime, time);
        try
        {
            // A callback that blocks on a task would deadlock the standby thread, and with it the renewal of a token for all connections.
            Task<T> call =
                SynchronizationContext.Current is StandbyThread
                    ? await BlockingTransport.RunAsync(() => callback(limit.Token))
                    : callback(limit.Token);
            return await call.OrCancelled(limit.Token);
        }
        catch (OperationCanceledException e) when (limit.IsCancellationRequested)
        {
            throw new KafkaConnectionException(
                $"no {credential}: {name} has not returned within {Limits.TokenProviderTime.TotalSeconds} s",
                e
            );
        }
        catch (Exception e) when (e is HttpRequestException or IOException or TimeoutException or OperationCanceledException)
        {
            throw new KafkaConnectionException($"no {credential}: {name} has failed: {e.Message}", e);
        }
        // The code of the application may throw anything.
        catch (Exception e) when (e is not KafkaException)
        {
            throw Refused($"no {credential}: {name} has failed: {e.Message}", e);
        }
    }

    private static KafkaException Refused(string reason, Exception? cause = null) => new(ErrorCode.SaslAuthenticationFailed, reason, cause);
}
