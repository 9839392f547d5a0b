global using BloomCoin.Api;
global using BloomCoin.Web.Access;
global using BloomCoin.Web.Limits;
global using Microsoft.AspNetCore.Builder;
global using Microsoft.AspNetCore.Http;
global using Microsoft.AspNetCore.Http.HttpResults;
global using Microsoft.AspNetCore.Routing;
global using Right = BloomCoin.Abstractions.Right;
