using System.Text;
using Moldau.Operations;

namespace Moldau.Output;

/// <summary>Reads a password. It is no option, because other users of the machine can see the command lines of programs.</summary>
internal static class SecretInput
{
    /// <summary>Returns the password of a user: the first line of standard input, or what is typed without an echo.</summary>
    /// <exception cref="UsageException">It is empty, or nothing can be read.</exception>
    /// <exception cref="OperationCanceledException">A signal came instead of the input.</exception>
    public static async Task<string> ReadPasswordAsync(string user, CancellationToken cancellation)
    {
        try
        {
            // On another thread, because .NET cannot cancel these reads. The end of the process ends them.
            string? typed = await Task.Run(() => Read($"Password for {user}: "), CancellationToken.None).WaitAsync(cancellation);
            return typed is { Length: > 0 }
                ? typed
                : throw new UsageException("a password is needed: type it, or send it to standard input");
        }
        catch (OperationCanceledException) when (!Console.IsInputRedirected)
        {
            // The prompt of the shell begins on a new line.
            Console.Error.WriteLine();
            throw;
        }
    }

    private static string? Read(string prompt)
    {
        if (Console.IsInputRedirected)
            return Console.In.ReadLine();
        if (!Terminal.CanRead)
            return null;
        Console.Error.Write(prompt);
        var typed = new StringBuilder();
        while (Console.ReadKey(intercept: true) is var key && key.Key != ConsoleKey.Enter)
        {
            if (key.Key == ConsoleKey.Backspace && typed.Length > 0)
                typed.Length--;
            else if (!char.IsControl(key.KeyChar))
                typed.Append(key.KeyChar);
        }

        Console.Error.WriteLine();
        return typed.ToString();
    }
}
