using Moldau.Connect.Fixtures;
using Moldau.Connect.Hosting;

return await ConnectHost.RunAsync(args, TestablePlugins.Create());
