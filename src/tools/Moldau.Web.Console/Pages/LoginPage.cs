using Moldau.Web.Markup;

namespace Moldau.Web.Pages;

/// <summary>Asks for the name and password of a user of the cluster.</summary>
internal static class LoginPage
{
    /// <summary>Writes the page.</summary>
    /// <param name="html">The page.</param>
    /// <param name="next">The address to show afterwards.</param>
    /// <param name="user">The name that was typed for the last attempt; empty if there was none.</param>
    /// <param name="takesPasswords">Whether users of the cluster can log in with a password.</param>
    /// <param name="provider">The identity provider where users can log in; null if there is none.</param>
    /// <param name="problem">Why the last attempt has failed; null if there was none.</param>
    public static void Write(Html html, string next, string user, bool takesPasswords, string? provider, string? problem = null)
    {
        PageFrame.Begin(html, "Log in", "");
        if (problem is not null)
            html.Write($"<p class=\"bad\" role=\"alert\">{problem}</p>");
        if (provider is not null)
            html.Write($"<p><a href=\"open-id?next={Uri.EscapeDataString(next)}\">Log in at {provider}</a></p>");
        if (takesPasswords)
            html.Write(
                $"""
                <form method="post" action="login" class="login"><input type="hidden" name="next" value="{next}">
                <label>User <input name="user" required value="{user}" autocomplete="username"
                autocapitalize="none"{new Flag("autofocus", user.Length == 0)}></label>
                <label>Password <input name="password" type="password" required
                autocomplete="current-password"{new Flag("autofocus", user.Length > 0)}></label>
                <button class="primary">Log in</button></form>
                <p class="hint">With a user of the cluster. You see and change what this user may.</p>
                """
            );
        PageFrame.End(html);
    }
}
