using System.Globalization;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Moldau.Runtime;

/// <summary>
/// Lets the sockets of <see cref="SocketTransport"/> continue on the runtime's threads that wait for sockets, which saves a change of
/// threads for each receive. Code that runs there must not block.
/// </summary>
/// <remarks>
/// The runtime's public switch, DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS, applies to all sockets of the process. The SDKs of object
/// stores read some responses synchronously: on such a thread they wait for an event that only this thread can deliver.
/// </remarks>
public static class InlineCompletions
{
    private const string ThreadCountVariable = "DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT";

    private static bool isEnabled;

    /// <summary>Turns inline completions on. The entry point of a program calls it before the first socket is created.</summary>
    public static void Enable()
    {
        isEnabled = true;
        // The default is one thread for up to 30 processors, which is enough only while it hands all work to the thread pool.
        if (Environment.GetEnvironmentVariable(ThreadCountVariable) is null)
            Environment.SetEnvironmentVariable(ThreadCountVariable, Environment.ProcessorCount.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Applies the choice of the program to a new socket.</summary>
    internal static void Apply(Socket socket)
    {
        if (isEnabled)
            isEnabled = TryPrefer(socket);
    }

    /// <summary>Switches a socket to inline completions. Returns false if this runtime lacks the switch, as on Windows.</summary>
    internal static bool TryPrefer(Socket socket)
    {
        try
        {
            SetPreferred(socket.SafeHandle, true);
            return true;
        }
        catch (MissingMethodException)
        {
            return false;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_PreferInlineCompletions")]
    private static extern void SetPreferred(SafeSocketHandle handle, bool value);
}
