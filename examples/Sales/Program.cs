// Joins orders with their customers, reports suspicious sales, and sums up the revenue of each region, exactly once. Sales.Tests tests it.
//   dotnet run --project examples/Sales -- --ConnectionStrings:kafka=127.0.0.1:9092
using Microsoft.Extensions.Hosting;
using Sales;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.AddShop();
await builder.Build().RunAsync();
